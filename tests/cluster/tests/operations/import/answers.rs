//! Answers and `belongs_to` in an import and an export.

use serde_json::json;
use tertulia_test_support::Member;

use super::{export, exported, import, small};
use crate::fixtures::answers::{APPROVAL, answer, parts};

const GROUP: &str = "01HWT0D7G0AAAAAAAAAAAAAAAA";
const AT: &str = "2024-05-01T10:00:00Z";

#[tokio::test]
async fn an_imported_answer_keeps_its_parts_and_its_approval_cannot_be_decided() {
    let cluster = small().start().await;
    let mut info = answer(&json!("q"), "", Some(&json!("sam")))["answer"].take();
    info["retried_by"] = json!("only in the answer");
    let owner = |id: &str, user: &str| json!({ "type": "update", "conversation": GROUP, "at": AT, "id": id, "settings": { "belongs_to": user } });
    let owners = [owner("set", "only in the setting"), owner("cleared", &"0".repeat(26))];
    let lines = [
        json!({ "type": "conversation", "id": GROUP, "kind": "group", "name": "Help", "members": ["sam"], "at": AT }),
        json!({ "type": "message", "conversation": GROUP, "at": AT, "sender": "sam", "id": "q", "content": "Well?" }),
        json!({
            "type": "message", "conversation": GROUP, "at": AT, "sender": "bot", "id": "a", "reply_to": "q",
            "markdown": true, "parts": parts("order"), "answer": info,
        }),
    ];
    import(&cluster, &Vec::from_iter(lines.iter().chain(&owners).map(ToString::to_string)).join("\n")).await;

    let mut expected = lines[2].clone();
    expected["answer"]["approvals"][0]["expires_at_ms"] = json!(0);
    assert_eq!(exported(&cluster, "message").await[1], expected);
    let updates = exported(&cluster, "update").await;
    assert!(updates.iter().map(|it| &it["settings"]).eq(owners.iter().map(|it| &it["settings"])), "{updates:?}");
    assert_eq!(import(&cluster, &export(&cluster).await).await, 0);

    let (token, group) = (cluster.token("id:sam").await, format!("/v1/conversations/{GROUP}"));
    let page =
        cluster.ask_as(&token, Member::Router(1), "GET", &format!("{group}/messages"), None).await.unwrap().json();
    let path = format!("{group}/answers/{}/decisions", page["events"][2]["id"].as_str().unwrap());
    let decision = json!({ "temp_id": "d", "approval_id": APPROVAL, "approved": true }).to_string();
    let refused = cluster.ask_as(&token, Member::Router(1), "POST", &path, Some(&decision)).await.unwrap();
    assert!(refused.status == 403 && refused.body.contains("expired"), "{refused:?}");
    cluster.assert_no_errors();
}
