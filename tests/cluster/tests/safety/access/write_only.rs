//! Writing does not include reading: every write route of the back end, with a key that has all write scopes and no other.

use serde_json::json;

use super::{
    assert_none,
    fixtures::Fixtures,
    rows::{Row, Surface, Table},
    scene::Scene,
    stage::{Stage, WRITE_ONLY, new_id},
};

const STORED: &str = "samarkand";

#[tokio::test]
async fn a_key_that_only_writes_gets_no_stored_data() {
    let (stage, table, mut faults) = (Stage::start(|it| it).await, Table::read(Surface::AppRoutes), Vec::new());
    for row in table.rows.iter().filter(|row| !row.operation.starts_with("GET")) {
        let scene = Scene::new(&stage).await;
        let mut fixtures = Fixtures::new(&stage, &scene, row, scene.member.clone()).await;
        store_data(&mut fixtures, row).await;
        let (request, body) = (fixtures.fill(&row.request).await, fixtures.fill(&row.body).await);
        let json = || serde_json::from_str(&body).unwrap_or_default();
        let first = stage.granted(WRITE_ONLY, &request, json()).await;
        // A retry is answered from the store.
        let retried = stage.ask(WRITE_ONLY, &request, json()).await.map_or_else(|it| it, |it| it.to_string());
        for response in [first.to_string(), retried] {
            let mut found = scene.revealed(&format!("{request} {body}"), &response);
            found.extend(response.contains(STORED).then(|| STORED.to_owned()));
            faults.extend((!found.is_empty()).then(|| format!("{} reveals {found:?}: {response}", row.title())));
        }
    }
    faults.dedup();
    assert_none(&faults);
    stage.cluster.assert_no_errors();
}

/// Fills the optional fields of what the row can name.
async fn store_data(fixtures: &mut Fixtures<'_>, row: &Row) {
    let (data, url) = (json!({ "a": STORED }), format!("https://cdn.test/{STORED}"));
    let mut settings = json!({ "type": STORED, "picture_url": url, "custom": data, "app_data": data });
    if row.names("somebody") {
        let profile = json!({ "name": STORED, "avatar_url": url, "custom": data, "app_data": data });
        fixtures.app("PATCH users/{somebody}", profile).await;
        let direct = json!({ "key": fixtures.fill("{temp_id}").await, "settings": settings });
        fixtures.app("PUT direct/{user_id}/{somebody}", direct).await;
    }
    settings[if row.is_direct { "title" } else { "description" }] = json!(STORED);
    for (request, mut body) in [
        ("PATCH conversations/{conversation_id}/settings", json!({ "change": { "settings": settings } })),
        ("PUT conversations/{conversation_id}/messages/{message_id}/app-data", json!({ "app_data": data })),
        ("POST conversations/{conversation_id}/messages/{message_id}/reactions", json!({ "emoji": STORED })),
    ] {
        body["temp_id"] = json!(new_id());
        fixtures.app(request, body).await;
    }
}
