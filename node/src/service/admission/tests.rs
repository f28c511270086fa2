use std::assert_matches;

use tertulia_shard_map::{Change, JoinToken, RouterId, Weight, WorkerId, apply};

use tertulia_wire::cluster::join::JoinSecret;

use super::*;
use crate::cluster::raft::fixtures::genesis;

const NOW_MS: i64 = 1_000;
const ID: u32 = CHOSEN_IDS.start;
const MEMBER_SECRET: JoinSecret = JoinSecret([9; 32]);

/// Tokens 1 to 3 are for nodes, routers and workers. Of two more for routers, 4 has expired and 5 is revoked. A token's
/// secret repeats its id. Node 4 has joined with token 1.
fn map() -> ShardMap {
    use ProcessRole::{Node, Router, Worker};
    let tokens = [(Node, None), (Router, Some(NOW_MS + 1)), (Worker, None), (Router, Some(NOW_MS)), (Router, None)];
    let tokens = (1..).zip(tokens).map(|(id, (role, expires_at_ms))| {
        TopologyChange::AddToken(JoinToken { role, secret: SecretHash::of(&[id; 32]), expires_at_ms })
    });
    let joined = JoinedNode { secret: SecretHash::of(&MEMBER_SECRET.0), token: Some(JoinTokenId::new(1)) };
    let join = TopologyChange::JoinNode { address: "four:1".into(), home_store: None, weight: Weight::ONE, joined };
    let changes = tokens.chain([join, TopologyChange::RevokeToken { id: JoinTokenId::new(5) }]).map(Change::from);
    changes.fold(apply(None, &genesis(7)).unwrap(), |map, change| apply(Some(&map), &change).unwrap())
}

fn node(secret: JoinSecret, id: Option<u32>) -> Applicant {
    let (id, address) = (id.map(NodeId::new), "new:1".to_owned());
    Applicant::Node(NodeApplicant { secret, id, address, home_store: None, weight: Weight::ONE })
}

fn request(applicant: &Applicant, token: Option<u8>) -> CertificateRequest {
    CertificateRequest {
        applicant: applicant.clone(),
        public_key: vec![4; PUBLIC_KEY_BYTES].into(),
        token: token.map(|id| JoinSecret([id; 32])),
        is_renewal: false,
        has_issuer: false,
    }
}

/// Describes the admission as the process's name and token, or `-` if it is refused.
fn outcome(applicant: &Applicant, from: Option<Holder>, token: Option<u8>) -> String {
    let by = |token: Option<JoinTokenId>| token.map_or_else(String::new, |id| format!(" by {id}"));
    match admit(&map(), NodeId::new(1), from, &request(applicant, token), NOW_MS) {
        Ok(Admitted::Process(PeerName::Node(id), token)) => format!("node-{id}{}", by(token)),
        Ok(Admitted::Process(_, token)) => format!("yes{}", by(token)),
        Ok(Admitted::NewNode(_, token)) => format!("new{}", by(token)),
        Err(_) => "-".to_owned(),
    }
}

#[test]
fn a_join_token_or_certificate_admits_only_its_own_process_role() {
    let applicants =
        [node(JoinSecret([8; 32]), None), Applicant::Router(RouterId::new(ID)), Applicant::Worker(WorkerId::new(ID))];
    let process = |name: &str, token: Option<u32>| {
        Some(Holder::Process { name: name.parse().unwrap(), token: token.map(JoinTokenId::new) })
    };
    let same = format!("router-{ID}");
    for (from, token, expected) in [
        (None, None, ["-", "-", "-"]),
        (None, Some(1), ["new by 1", "-", "-"]),
        (None, Some(2), ["-", "yes by 2", "-"]),
        (None, Some(3), ["-", "-", "yes by 3"]),
        (None, Some(4), ["-", "-", "-"]),
        (None, Some(5), ["-", "-", "-"]),
        (None, Some(6), ["-", "-", "-"]),
        (Some(Holder::Role(ProcessRole::Node)), None, ["new", "-", "-"]),
        (Some(Holder::Role(ProcessRole::Router)), None, ["-", "yes", "-"]),
        (Some(Holder::Role(ProcessRole::Worker)), None, ["-", "-", "yes"]),
        (process(&same, Some(4)), None, ["-", "yes by 4", "-"]),
        (process(&same, Some(5)), Some(5), ["-", "-", "-"]),
        (process(&same, Some(6)), Some(6), ["-", "-", "-"]),
        (process(&same, None), None, ["-", "-", "-"]),
        (process("router-1", Some(2)), None, ["-", "-", "-"]),
        (process("node-4", Some(1)), None, ["-", "-", "-"]),
        (process("operator", None), None, ["-", "-", "-"]),
    ] {
        assert_eq!(applicants.each_ref().map(|it| outcome(it, from, token)), expected, "{from:?} with token {token:?}");
    }
}

#[test]
fn a_nodes_id_requires_its_secret_and_a_configured_routers_id_is_refused() {
    assert_eq!(outcome(&node(MEMBER_SECRET, Some(4)), None, None), "node-4 by 1");
    assert_eq!(outcome(&node(MEMBER_SECRET, None), None, Some(1)), "node-4 by 1", "its first answer was lost");
    for id in [1, 4, 9] {
        assert_eq!(outcome(&node(JoinSecret([8; 32]), Some(id)), Some(Holder::Role(ProcessRole::Node)), Some(1)), "-");
    }
    assert_eq!(outcome(&Applicant::Router(RouterId::new(1)), None, Some(2)), "-");
}

#[test]
fn a_node_admits_nobody_until_it_has_replayed_its_own_join() {
    let request = request(&Applicant::Router(RouterId::new(ID)), Some(2));
    let asked_of = |node| admit(&map(), NodeId::new(node), None, &request, NOW_MS);
    assert_matches!(asked_of(4), Ok(Admitted::Process(..)));
    assert_matches!(asked_of(5), Err(JoinRefusal::NotNow(_)));
}
