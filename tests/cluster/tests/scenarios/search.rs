//! Search on the server.

use serde_json::json;
use tertulia_test_support::actor::message_in;
use tertulia_wire::client::{Command, ErrorCode};

use super::{
    conversations::{add, remove},
    messages::{delete, edit},
    stage::Stage,
};
use crate::{
    fixtures::commands::{about, command},
    messaging::search::{finds, finds_people, found},
};

pub async fn members_find_what_they_may_read_as_it_is_now(stage: &Stage<'_>) {
    let (mut ana, mut bea) = stage.two().await;
    let group = ana.create("g", "kitchen", &[]).await.conversation_id;
    let say = |text| Command::Send(message_in(group, text, text));
    ana.make(say("Tea before")).await;
    ana.make(add(group, "add", &[bea.user()])).await;
    let (teapot, steam) = (ana.make(say("a teapot")).await, ana.make(say("steam")).await);
    ana.send(bea.user(), "d", "instead").await;
    finds(&mut ana, json!({ "text": "téa", "limit": 3 }), &["[instead]", "[steam]", "a [teapot]", "[Tea] before"])
        .await;
    finds(&mut bea, json!({ "text": "tea" }), &["[instead]", "[steam]", "a [teapot]"]).await;
    let best = json!({ "text": "tea", "conversation_id": group, "order": "best", "limit": 1 });
    assert_eq!(found(&mut ana, best.clone()).await, ["[Tea] before", "a [teapot]", "[steam]"]);

    ana.make(edit(&teapot, "e", "a kettle")).await;
    ana.make(delete(&steam, "x")).await;
    assert_eq!(found(&mut ana, best).await, ["[Tea] before"]);
    assert_eq!(found(&mut bea, json!({ "text": "kett" })).await, ["a [kettle]"]);
    ana.make(remove(group, "remove", &[bea.user()])).await;
    assert!(found(&mut bea, json!({ "text": "kett" })).await.is_empty());

    for bad in
        [json!({ "text": "a", "cursor": "x" }), json!({ "text": "a", "limit": 51 }), json!({ "text": "a".repeat(257) })]
    {
        assert_eq!(ana.refused(about("search:messages", group, bad)).await.code, ErrorCode::BadRequest);
    }
}

pub async fn people_are_found_by_the_beginning_of_their_present_name(stage: &Stage<'_>) {
    let (mut ana, mut bea) = stage.two().await;
    let [first, second] = ["Ñandú", "Жанна"].map(|name| format!("Bea {} Sanz", stage.user(name)));
    let [by_first, by_second] = ["NANDU", "жанна"].map(|name| format!("{} s", stage.user(name)));
    bea.call(command("profile:set", &json!({ "name": first }))).await;
    finds_people(&mut ana, &by_first, &[bea.user()]).await;
    finds_people(&mut ana, &by_first[1..], &[]).await;
    bea.call(command("profile:set", &json!({ "name": second }))).await;
    finds_people(&mut ana, &by_second, &[bea.user()]).await;
    finds_people(&mut ana, &by_first, &[]).await;
}
