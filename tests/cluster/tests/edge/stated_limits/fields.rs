//! The table of limits on a request's fields, and the fields of `hello`.

use futures_util::future::join_all;
use serde_json::{Value, json};
use tertulia_test_limits::{CASES, Caller, Case, Observed, Socket, UPLOAD_CASES, Way, text};
use tertulia_test_support::{DEADLINE, eventually, within};
use tertulia_wire::limits::{CLIENT_INFO_BYTES, TOKEN_BYTES};

use super::stage::{PACED, PLAIN, Person, Stage, invalid, refusal, too_large};

/// Together they show all that a case can change.
const READS: [&str; 13] = [
    "conversation:get",
    "history",
    "sync",
    "block:list",
    "schedule:list",
    "GET /v1/profile",
    "GET /v1/devices",
    "GET /v1/keys/devices",
    "GET /v1/keys/messages/{device_id}",
    "GET /v1/keys/backup/entries",
    "GET /v1/app/users/{user_id}/sanctions",
    "GET /v1/app/users/{user_id}/removals",
    "GET /v1/app/reports/{report_id}",
];
/// JSON that is nested deeper is not parsed, which over HTTP is 400 and not 422.
const PARSED_DEPTH_MAX: usize = 127;

pub async fn play(stage: &Stage) {
    join_all(Way::ALL.map(|way| table(stage, way))).await;
    hello(stage).await;
}

/// All that is stored of a person.
pub async fn stored(stage: &Stage, Person { login, scene }: &Person) -> Vec<Value> {
    let mut stored = Vec::new();
    for kind in READS {
        stored.push(stage.ask(login, &scene.request(kind)).await);
    }
    let header = stage.caller(PLAIN, Way::Rest, login).call(&scene.request("GET /v1/keys/backup")).await.unwrap();
    let reports = stage.ask(login, &scene.request("GET /v1/app/reports").with("user_id", login.user.to_string())).await;
    stored.extend([header.to_string().into(), reports]);
    stored
}

/// Waits until the person's row has followed the group's log.
pub async fn settle(stage: &Stage, Person { login, scene }: &Person) {
    let last_seq = stage.ask(login, &scene.request("conversation:get")).await["last_seq"].take();
    eventually("the row of the group", async || {
        let rows = stage.ask(login, &scene.request("sync")).await["conversations"].take();
        rows.as_array()?
            .iter()
            .find(|row| row["conversation_id"] == scene.group && row["last_seq"] == last_seq)
            .map(drop)
    })
    .await;
}

async fn table(stage: &Stage, way: Way) {
    let person = stage.person().await;
    let mut tables = [(CASES, PLAIN), (UPLOAD_CASES, PACED)].map(|(cases, router)| {
        let cases: Vec<&Case> = cases.iter().filter(|case| way.has(case.kind)).collect();
        (cases, stage.caller(router, way, &person.login))
    });
    settle(stage, &person).await;
    let before = stored(stage, &person).await;
    for (cases, caller) in &mut tables {
        for case in cases {
            for size in case.beyond() {
                refuses(stage, caller, &person, case, size).await;
            }
        }
    }
    let after = stored(stage, &person).await;
    stage.require(after == before, || format!("{way:?}: a refused request has stored something: {after:?}"));

    for (cases, caller) in &mut tables {
        for case in cases {
            let answer = caller.call(&case.request(&person.scene, case.value)).await.unwrap();
            stage.expect(&describe(case, way, case.value), &answer, "accepted");
            stage.tries(case.limit);
        }
    }
    assert_ne!(stored(stage, &person).await, before, "the reads show what is stored");
}

fn describe(case: &Case, way: Way, size: usize) -> String {
    format!("{way:?}, {}, `{}` at {size} ({} is {})", case.kind, case.field, case.limit, case.value)
}

async fn refuses(stage: &Stage, caller: &mut Caller, person: &Person, case: &Case, size: usize) {
    let (way, request) = (caller.way, caller.encode(&case.request(&person.scene, size)));
    let what = describe(case, way, size);
    let answer = caller.send(&request.bytes).await.expect(&what);
    let is_unparsed = case.is_nesting() && size > PARSED_DEPTH_MAX;
    stage.expect(&what, &answer, &if is_unparsed { refusal(way, 400, "bad_request") } else { invalid(way, &request) });
    if let Observed::Refused(refused) = &answer
        && !request.is_too_large
        && !request.has_long_head
    {
        let field = case.field.rsplit('.').next().unwrap();
        let is_clear = refused.message.contains(field) || refused.message.contains(&case.value.to_string());
        stage.require(is_clear, || format!("{what}: neither the field nor its limit is named in {refused:?}"));
    }
}

/// A valid token of at least so many bytes: base64 has no length of 4n + 1.
async fn token_of(stage: &Stage, bytes: usize) -> String {
    let padded = async |pad: usize| stage.cluster.login_with_claims("tokens", json!({ "pad": text(pad) })).await.token;
    let mut pad = (bytes - padded(0).await.len()) * 3 / 4 - 2;
    loop {
        match padded(pad).await {
            token if token.len() >= bytes => return token,
            _ => pad += 1,
        }
    }
}

async fn hello(stage: &Stage) {
    let sign_in = async |way, hello| {
        let mut socket = Socket::open(stage.address(PLAIN), way, None).await.unwrap().unwrap();
        within("the answer to hello", DEADLINE, socket.sign_in(&hello)).await.unwrap()
    };
    let Person { login, scene } = stage.person().await;
    let sizes = [(0, "accepted"), (1, "bad_request"), (99 * CLIENT_INFO_BYTES, "bad_request")];
    for (way, field) in Way::SOCKETS.into_iter().flat_map(|way| [(way, "client.platform"), (way, "client.version")]) {
        for (more, wanted) in sizes {
            let hello = Socket::hello(&login.token).with(field, text(CLIENT_INFO_BYTES + more));
            stage.expect(&format!("{way:?}, `{field}` with {more} more"), &sign_in(way, hello).await, wanted);
        }
    }
    stage.tries("CLIENT_INFO_BYTES");

    let longest = token_of(stage, TOKEN_BYTES).await;
    assert_eq!(longest.len(), TOKEN_BYTES);
    let (above, far) = (token_of(stage, TOKEN_BYTES + 1).await, text(100 * TOKEN_BYTES));
    for way in Way::SOCKETS {
        for (token, wanted) in [(&longest, "accepted"), (&above, "bad_request"), (&far, &*too_large(way))] {
            let what = format!("{way:?}, a token of {} bytes", token.len());
            stage.expect(&what, &sign_in(way, Socket::hello(token)).await, wanted);
        }
    }
    for (token, wanted) in [(&longest, "accepted"), (&above, "401 unauthorized"), (&far, "431")] {
        let answer = Caller::new(stage.address(PLAIN), Way::Rest, token).call(&scene.request("sync")).await.unwrap();
        stage.expect(&format!("REST, a token of {} bytes", token.len()), &answer, wanted);
    }
    stage.tries("TOKEN_BYTES");
}
