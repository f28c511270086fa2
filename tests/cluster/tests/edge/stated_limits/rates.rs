//! The keys of `[limits]`, with small values. Each way in gets a user's whole allowance, and then each request that the key counts is
//! refused, until all ways together have tried 100 times the limit.

use futures_util::future::join_all;
use tertulia_test_limits::{Observed, Socket, Way, http};
use tertulia_test_support::{DEADLINE, within};

use super::{
    fields::{settle, stored},
    stage::{FURTHER_RATES, NARROW, RATED, RATES, Stage, refusal},
};

const FAR: usize = 100;
const PER_ADDRESS: &str = "requests_per_address";

/// What a key counts, as docs/reference/limits.md has it. The first can succeed any number of times.
fn counted(key: &str) -> &'static [&'static str] {
    match key {
        "sends" => &["dm:send", "schedule:set", "stream:append"],
        "signals" => &["signal:send", "stream:cancel"],
        "new_user_sends" => &["dm:send", "schedule:set"],
        "changes" => &["dm:react", "dm:edit", "dm:delete", "schedule:cancel"],
        "groups" => &[
            "conversation:rename",
            "conversation:create",
            "conversation:add",
            "conversation:remove",
            "conversation:ban",
            "conversation:role",
            "conversation:leave",
            "conversation:update",
            "conversation:join",
        ],
        "account" => &["profile:set", "block", "unblock", "POST /v1/devices/register"],
        "searches" => &["search:messages"],
        "reports" => &["report:create"],
        "reads" => &[
            "history",
            "sync",
            "history:batch",
            "conversation:get",
            "conversation:members",
            "conversation:bans",
            "block:list",
            "thread:get",
            "thread:list",
            "stream:list",
            "badge:get",
            "conversation:previews",
            "reaction:list",
            "conversation:online",
            "schedule:list",
            "profile:get",
            "conversation:keep",
            "search:people",
        ],
        "uploads" | "uploads_per_day" => &["POST /v1/attachments"],
        "keys" => &[
            "PUT /v1/keys/backup",
            "PUT /v1/keys/devices/{device_id}",
            "DELETE /v1/keys/devices/{device_id}",
            "POST /v1/keys/query",
            "POST /v1/keys/device-ids",
            "POST /v1/keys/claim",
            "POST /v1/keys/messages",
            "POST /v1/keys/backup/entries",
            "DELETE /v1/keys/backup",
        ],
        _ => panic!("nothing is listed for {key}"),
    }
}

pub async fn play(stage: &Stage) {
    join_all(Way::OF_USERS.map(|way| of_a_user(stage, RATED, way, &RATES))).await;
    of_an_address(stage).await;
}

/// Apart from [`play`], because that router has room for few connections.
pub async fn play_further(stage: &Stage) {
    for way in Way::OF_USERS {
        of_a_user(stage, NARROW, way, &FURTHER_RATES).await;
    }
}

fn expect_limited(stage: &Stage, what: &str, answer: &Observed, way: Way, key: &str) {
    stage.expect(what, answer, &refusal(way, 429, "rate_limited"));
    if let Observed::Refused(refused) = answer {
        let is_clear = refused.message.contains(&format!(" {key} ")) && refused.retry_after_ms > Some(0);
        stage.require(is_clear, || format!("{what}: the key or the wait is missing in {refused:?}"));
    }
}

async fn of_a_user(stage: &Stage, router: u32, way: Way, rates: &[(&'static str, usize)]) {
    let person = stage.person().await;
    let mut caller = stage.caller(router, way, &person.login);
    let rates = || rates.iter().filter(|(key, _)| *key != PER_ADDRESS && way.has(counted(key)[0]));
    for &(key, limit) in rates() {
        for number in 1..=limit {
            let answer = caller.call(&person.scene.request(counted(key)[0])).await.unwrap();
            stage.expect(&format!("{way:?}, {number} of {limit} {key}"), &answer, "accepted");
        }
    }
    settle(stage, &person).await;
    let before = stored(stage, &person).await;
    for &(key, limit) in rates() {
        let ways = Way::OF_USERS.iter().filter(|way| way.has(counted(key)[0])).count();
        for kind in counted(key).iter().filter(|kind| way.has(kind)).cycle().take(FAR * limit / ways) {
            let answer = caller.call(&person.scene.request(kind)).await.unwrap();
            expect_limited(stage, &format!("{way:?}, {kind} above {key}"), &answer, way, key);
        }
        stage.tries(key);
    }
    let after = stored(stage, &person).await;
    stage.require(after == before, || format!("{way:?}: above a rate limit, something was stored: {after:?}"));
}

/// Requests and handshakes count together. The address is only named in a header, as a proxy would.
async fn of_an_address(stage: &Stage) {
    const CLIENT: &str = "192.0.2.1";
    let (router, limit) = (stage.address(RATED), RATES.iter().find(|(key, _)| *key == PER_ADDRESS).unwrap().1);
    let request = http::head("GET /v1/dev/users/ana", &format!("X-Forwarded-For: {CLIENT}\r\n"), 0);
    for (number, way) in (1..=FAR * limit).zip(Way::OF_USERS.into_iter().cycle()) {
        let answer = within("an answer", DEADLINE, async {
            if way.is_http() {
                return http::exchange(router, request.as_bytes()).await.unwrap();
            }
            Socket::open(router, way, Some(CLIENT)).await.unwrap().err().unwrap_or(Observed::Accepted(().into()))
        })
        .await;
        let what = format!("{way:?}, request {number} of an address");
        if number <= limit {
            stage.expect(&what, &answer, "accepted");
        } else {
            expect_limited(stage, &what, &answer, Way::Rest, PER_ADDRESS);
        }
    }
    stage.tries(PER_ADDRESS);
}
