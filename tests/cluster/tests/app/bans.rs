//! Bans from groups. `tests/model` has who may ban whom.

use serde_json::json;
use tertulia_test_support::{
    Cluster, Member,
    actor::{Actor, Transport},
};
use tertulia_wire::client::{ClientEventKind, ErrorCode, Reply};

use crate::fixtures::commands::{FAR_MS, about, once, set, update};

#[tokio::test]
async fn a_banned_user_stays_out_also_after_a_restart_and_a_merge_until_the_ban_is_lifted() {
    // The group becomes large, so that its owner must look members up.
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).slots(2).long_timeouts().set("node.fanout_limit", 2);
    let cluster = cluster.start().await;
    let connect = |name| Actor::connect(&cluster, 1, name, Transport::NativeJson);
    let (mut ana, mut bea, mut cai, mut guest) =
        tokio::join!(connect("ana"), connect("bea"), connect("cai"), connect("guest"));
    let group = ana.create("g", "us", &[bea.user(), cai.user()]).await.conversation_id;
    let code = "an invitation's code";
    ana.make(update(group, json!({ "invite": { "code": code, "expires_at_ms": FAR_MS } }))).await;
    ana.make(set(group, json!({ "open": true }))).await;
    let change = |kind, user| once(kind, group, json!({ "user_ids": [user] }));
    let join = |code: Option<&str>| once("conversation:join", group, json!({ "code": code }));
    let list = || about("conversation:bans", group, json!({}));

    let ban = change("conversation:ban", bea.user());
    let removal = ana.make(ban.clone()).await;
    assert_eq!(removal.kind, ClientEventKind::Left);
    cluster.restart(Member::Node(1)).await;
    for code in [None, Some(code)] {
        assert_eq!(bea.refused(join(code)).await.code, ErrorCode::Forbidden);
    }
    assert_eq!(ana.refused(change("conversation:add", bea.user())).await.code, ErrorCode::Forbidden);
    assert_eq!(cai.refused(list()).await.code, ErrorCode::Forbidden);
    let Reply::BanPage(page) = ana.call(list()).await else { panic!("expected the bans") };
    assert_eq!(Vec::from_iter(page.bans.iter().map(|it| (it.user_id, it.created_by))), [(bea.user(), ana.user())]);

    guest.make(join(None)).await;
    cluster.ctl_ok(&["user", "merge", &guest.user().to_string(), "--into", &bea.user().to_string(), "--yes"]);
    let Reply::MemberPage(page) = ana.call(about("conversation:members", group, json!({}))).await else { panic!() };
    assert_eq!(page.members.len(), 2, "{page:?}");

    assert_eq!(ana.make(change("conversation:unban", bea.user())).await.kind, ClientEventKind::Updated);
    // A late retry bans nobody again.
    assert_eq!(ana.make(ban).await.id, removal.id);
    connect("bea").await.make(join(None)).await;

    // Her messages still have the guest's id.
    assert_eq!(ana.make(change("conversation:ban", guest.user())).await.kind, ClientEventKind::Left);
    let (dan, eva) = tokio::join!(connect("dan"), connect("eva"));
    ana.make(change("conversation:ban", dan.user())).await;
    cluster.ctl_ok(&["user", "merge", &dan.user().to_string(), "--into", &eva.user().to_string(), "--yes"]);
    for merge_target in [bea.user(), eva.user()] {
        assert_eq!(ana.refused(change("conversation:add", merge_target)).await.code, ErrorCode::Forbidden);
        ana.make(change("conversation:unban", merge_target)).await;
        ana.make(change("conversation:add", merge_target)).await;
    }
    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}
