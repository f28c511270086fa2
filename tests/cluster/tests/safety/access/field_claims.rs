//! Tries the examples of the [table of fields](super::fields) as a group's owner, against a word list, a hook and the locks.
//!
//! In an example, `WORD` marks free text, and `FILE` is an uploaded file's fields without its name.

use std::time::Duration;

use serde_json::{Value, json};
use tertulia_test_support::{Member, Receiver};

use super::{
    assert_none,
    fields::{FieldRow, FieldTable},
    fixtures::Fixtures,
    stage::{Stage, new_id, text},
};

const HARMLESS: &str = "marigold";
const LISTED: &str = "hogweeds";
const BACK_END: &str = "back end";

#[tokio::test]
async fn fields_are_locked_and_moderated_as_the_access_page_says() {
    let hook = Receiver::start().await;
    hook.decide(|_| (Duration::ZERO, json!({ "action": "allow" })));
    let stage = &Stage::start(|builder| {
        builder
            .set("moderation.lists.l.words", LISTED)
            .set("moderation.lists.l.action", "refuse")
            .set("moderation.hook.url", hook.url())
            .set("moderation.hook.secret", hook.secret())
            .set("moderation.hook.names", true)
    })
    .await;
    let (rows, mut faults) = (FieldTable::read().rows, Vec::new());
    let examples = || rows.iter().flat_map(|row| row.examples.split_terminator(';').map(move |it| (row, it)));
    let mut expect = |claim: &str, example: &str, is_refused: bool, answer: Result<Value, String>| {
        let holds = answer.as_ref().map_or_else(|it| is_refused && it.contains(r#""status":403"#), |_| !is_refused);
        faults.extend((!holds).then(|| format!("{example}: the table is wrong about {claim}: {answer:?}")));
    };
    let mut of_hook = Vec::new();
    for (row, example) in examples() {
        hook.collect_new();
        expect("the writer", example, row.writer == BACK_END, write(stage, row, example, json!({})).await);
        if row.writer == BACK_END {
            continue;
        }
        let (asked, has_text) = (json!(hook.collect_new()).to_string(), example.contains("WORD"));
        let is_seen = if has_text {
            asked.contains(HARMLESS)
        } else {
            row.names().any(|it| asked.contains(&format!(r#""{it}":"#)))
        };
        if is_seen != row.moderation.contains("hook") {
            of_hook.push(format!("{example}: the table is wrong about the hook, which got {asked}"));
        }
        if has_text {
            let answer = write(stage, row, &example.replace("WORD", LISTED), json!({})).await;
            expect("lists", example, row.moderation.contains("lists"), answer);
        }
    }

    // One lock at a time, so that a row must name the right one.
    for (lock, keys) in [
        ("`locked`", &[][..]),
        ("`users_edit`", &[("profiles.users_edit", "")][..]),
        ("`picture_hosts`", &[("profiles.picture_hosts", "cdn.test")][..]),
    ] {
        if !keys.is_empty() {
            stage.cluster.terminate(Member::Router(1)).await;
            stage.cluster.start_with(Member::Router(1), keys);
            stage.cluster.wait_ready(Member::Router(1)).await;
        }
        for (row, example) in examples().filter(|(row, _)| row.writer != BACK_END) {
            let answer = write(stage, row, example, json!({ "locked": keys.is_empty() })).await;
            expect(lock, example, row.lock.contains(lock), answer);
        }
    }
    assert_none(&[faults, of_hook].concat());
    stage.cluster.assert_no_errors();
}

/// Sends the example as the author, who owns a new group with these settings.
async fn write(stage: &Stage, row: &FieldRow, example: &str, mut settings: Value) -> Result<Value, String> {
    if example.contains("ciphertext") {
        settings["encryption_on"] = true.into();
    }
    let (author, other) = (stage.cluster.login("author").await, stage.new_user().await.user);
    let group = json!({ "temp_id": new_id(), "name": "Group", "user_ids": [other], "settings": settings });
    let id = text(
        &stage.app(&format!("POST conversations?as_user={}", author.user), group).await["message"]["conversation_id"],
    );
    let send = format!("POST conversations/{id}/messages?as_user={other}");
    let message = stage.app(&send, json!({ "temp_id": new_id(), "content": "hi" })).await["message"].take();
    let mut fixtures = Fixtures::about(stage, message, author.clone());

    let file = ["key", "content_type", "size_bytes", "receipt"].map(|it| format!(r#""{it}": {}"#, stage.file[it]));
    let body = row.body.replace('$', example).replace("WORD", HARMLESS).replace("FILE", &file.join(", "));
    let (request, body) = (fixtures.fill(&row.request).await, fixtures.fill(&body).await);
    let body = serde_json::from_str(&body).unwrap_or_else(|error| panic!("{body}: {error}"));
    stage.ask(&author.token, &request, body).await
}
