//! The search index: what it finds in any script, what it forgets, and that it comes back when it is lost.

use std::assert_matches;

use serde_json::{Value, json};
use tertulia_shard_map::UserId;
use tertulia_test_support::{
    Cluster, Member,
    actor::{Actor, Transport},
    eventually,
};
use tertulia_wire::client::{ErrorCode, ExcerptPart, Reply};

use crate::fixtures::{
    commands::{command, once},
    tables::tables_with,
};

/// The excerpts of all pages, with what was found in brackets.
pub async fn found(actor: &mut Actor, mut query: Value) -> Vec<String> {
    let mut all = Vec::new();
    loop {
        let page = eventually("a complete page", async || match actor.call(command("search:messages", &query)).await {
            Reply::SearchPage(page) => (!page.incomplete).then_some(page),
            Reply::Error(error) if error.retryable => None,
            other => panic!("{query}: {other:?}"),
        })
        .await;
        let shown = |it: ExcerptPart| if it.found { format!("[{}]", it.text) } else { it.text };
        all.extend(page.hits.into_iter().map(|hit| hit.excerpt.into_iter().map(shown).collect::<String>()));
        let Some(next) = page.next else { return all };
        query["cursor"] = json!(next);
    }
}

/// A new conversation is among all of a user's a moment after its first message.
pub async fn finds(actor: &mut Actor, query: Value, wanted: &[&str]) {
    let all = async || Some(found(actor, query.clone()).await).filter(|all| all.len() >= wanted.len());
    assert_eq!(eventually(&format!("{query} to find {wanted:?}"), all).await, wanted, "{query}");
}

pub async fn finds_people(actor: &mut Actor, text: &str, wanted: &[UserId]) {
    eventually(&format!("{text:?} to find {wanted:?}"), async || {
        let Reply::Profiles(found) = actor.call(command("search:people", &json!({ "text": text }))).await else {
            return None;
        };
        assert!(found.users.iter().all(|it| it.shares_presence.is_none()));
        found.users.iter().map(|it| &it.user_id).eq(wanted).then_some(())
    })
    .await;
}

async fn index_empties(cluster: &Cluster, store: u32) {
    let sql = cluster.sql(store).await;
    let rows = "SELECT FROM search_message UNION ALL SELECT FROM search_conversation UNION ALL SELECT FROM search_name \
                UNION ALL SELECT FROM search_name_due";
    eventually("an empty index", async || (sql.execute(rows, &[]).await.unwrap() == 0).then_some(())).await;
}

#[tokio::test]
async fn search_matches_parts_of_words_in_any_script_and_drops_deleted_text_and_unused_indexes() {
    let cluster = Cluster::builder()
        .set("search.people", false)
        .nodes(1)
        .routers(1)
        .stores(1)
        .slots(16)
        .set("search.tidy_ms", 200)
        .long_timeouts()
        .start()
        .await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let canary = ana.send(ana.user(), "c", "canary").await;
    let notes = canary.conversation_id;
    index_empties(&cluster, 1).await;
    for (text, excerpt) in [
        ("上海", "我家在[上海]东边"),
        ("东", "我家在上海[东]边"),
        ("ワー", "[タワー]へ"),
        ("국어", "[한국어를] 배워요"),
        ("ไทย", "ภาษา[ไทย]ง่าย"),
        ("محمد", "يا [مُحَمَّد]"),
        ("МОСК", "в [Подмосковье]"),
        ("strasse KAPI lodz", "[Straße] [kapı] [Łódź]"),
        ("علی 2024", "[علي] [٢٠٢٤]"),
        ("zusammenarbeit", "[Zusammen\u{ad}arbeit]"),
        ("भारत", "[भारतीय] खाना"),
        ("o'n (100%) \\ & !", "[O]'[Neil], [100] 🄐 ⒜"),
    ] {
        let said = excerpt.replace(['[', ']'], "");
        ana.send(ana.user(), &said, &said).await;
        finds(&mut ana, json!({ "text": text }), &[excerpt]).await;
    }
    let file = json!([{ "key": "k", "name": "budget.pdf", "content_type": "application/pdf", "size_bytes": 1 }]);
    ana.make(once("dm:send", notes, json!({ "attachments": file }))).await;
    let sealed = json!({ "ciphertext": "budget", "nonce": "n", "tag": "t", "key_version": "k", "algorithm": "a", "attachments": file });
    ana.make(once("dm:send", notes, sealed)).await;
    finds(&mut ana, json!({ "text": "budget" }), &["[budget].pdf"]).await;
    finds(&mut ana, json!({ "text": " % " }), &[]).await;
    assert_eq!(ana.refused(command("search:people", &json!({ "text": "a" }))).await.code, ErrorCode::Forbidden);

    assert!(tables_with(&cluster, 1, "canary").await.contains(&"public.search_message".into()));
    ana.make(once("dm:delete", notes, json!({ "message_id": canary.id }))).await;
    eventually("the text to be gone", async || tables_with(&cluster, 1, "canary").await.is_empty().then_some(())).await;
    cluster
        .sql(1)
        .await
        .batch_execute("UPDATE search_conversation SET searched_at = now() - interval '31 days'")
        .await
        .unwrap();
    index_empties(&cluster, 1).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn the_index_holds_only_text_a_searcher_may_read_and_drops_stale_text() {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).long_timeouts();
    let cluster = builder.set("search.tidy_ms", 200).start().await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let mut bea = Actor::connect(&cluster, 1, "bea", Transport::NativeJson).await;
    let group = ana.create("g", "kitchen", &[]).await.conversation_id;
    let (sql, tea) = (cluster.sql(1).await, json!({ "text": "tea", "conversation_id": group }));
    let indexed = async || -> Vec<String> {
        sql.query_one("SELECT ARRAY(SELECT trim(folded) FROM search_message ORDER BY seq)", &[]).await.unwrap().get(0)
    };
    let early = ana.make(once("dm:send", group, json!({ "content": "early tea" }))).await;
    ana.make(once("conversation:add", group, json!({ "user_ids": [bea.user()] }))).await;
    let late = ana.make(once("dm:send", group, json!({ "content": "late tea" }))).await;
    assert_eq!(found(&mut bea, tea.clone()).await, ["late [tea]"]);
    assert_eq!(indexed().await, ["late tea"]);

    ana.make(once("dm:edit", group, json!({ "message_id": early.id, "content": "edited tea" }))).await;
    assert_eq!(found(&mut bea, tea.clone()).await, ["late [tea]"]);
    assert_eq!(indexed().await, ["late tea"]);
    assert_eq!(found(&mut ana, tea.clone()).await, ["late [tea]", "edited [tea]"]);
    assert_eq!(found(&mut bea, tea).await, ["late [tea]"]);

    ana.make(once("dm:edit", group, json!({ "message_id": late.id, "content": "coffee" }))).await;
    eventually("the replaced words to go", async || (indexed().await == ["edited tea"]).then_some(())).await;
    // What retention leaves if it removes a deleted message and its deletion between two clean-ups.
    sql.batch_execute("UPDATE conversation SET floor_seq = 2, removed_seq = 2").await.unwrap();
    eventually("the removed words to go", async || indexed().await.is_empty().then_some(())).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn the_search_index_recovers_after_a_crash_or_move_and_one_failed_store_gives_partial_results() {
    let builder = Cluster::builder().nodes(2).routers(1).stores(2).slots(16).long_timeouts().long_timeouts_for_moves();
    let cluster = builder.set("search.tidy_ms", 200).start().await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let (me, needle) = (ana.user(), json!({ "text": "needle" }));
    // More than one step of indexing, and than one page.
    for number in 0..24 {
        ana.send(me, &number.to_string(), &format!("needle {number} {}", "hay".repeat(4000))).await;
    }
    let all =
        eventually("hits", async || Some(found(&mut ana, needle.clone()).await).filter(|all| !all.is_empty())).await;
    assert!(all.iter().map(|it| it.split(' ').nth(1).unwrap().parse::<u32>().unwrap()).eq((0..24).rev()));

    cluster.crash(Member::Postgres).await;
    cluster.start(Member::Postgres);
    cluster.wait_ready(Member::Postgres).await;
    assert_eq!(found(&mut ana, needle.clone()).await, all);
    finds_people(&mut ana, "an", &[me]).await;

    let held = "SELECT slot FROM conversation UNION SELECT slot FROM profile";
    let from = if cluster.sql(1).await.execute("SELECT FROM conversation", &[]).await.unwrap() > 0 { 1 } else { 2 };
    let sql = cluster.sql(from).await;
    let slots: Vec<String> =
        sql.query(held, &[]).await.unwrap().iter().map(|row| row.get::<_, i32>(0).to_string()).collect();
    cluster.ctl_ok(&["move", &slots.join(","), "--to", &(3 - from).to_string()]);
    assert_eq!(found(&mut ana, needle.clone()).await, all);
    finds_people(&mut ana, "an", &[me]).await;
    index_empties(&cluster, from).await;

    // As a full disk would.
    sql.batch_execute("ALTER TABLE search_conversation ADD CHECK (false)").await.unwrap();
    let mut groups = 0;
    let page = eventually("a group in the store that fails", async || {
        groups += 1;
        ana.create(&format!("g{groups}"), "group", &[]).await;
        let Reply::SearchPage(page) = ana.call(command("search:messages", &needle)).await else { return None };
        page.incomplete.then_some(page)
    })
    .await;
    assert_eq!(page.hits.len(), 20);
}

#[tokio::test]
async fn searches_can_be_switched_off_and_have_a_limit_of_their_own() {
    let builder =
        Cluster::builder().nodes(1).routers(1).stores(1).slots(16).long_timeouts().set("search.messages", false);
    let cluster = builder.set("limits.enabled", true).set("limits.searches", 1).start().await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::Rest).await;
    let search = command("search:messages", &json!({ "text": "a" }));
    assert!(ana.refused(search.clone()).await.message.contains("search.messages"));
    assert_matches!(ana.call(search).await, Reply::Error(error) if error.code == ErrorCode::RateLimited);
}
