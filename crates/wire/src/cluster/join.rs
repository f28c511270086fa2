//! The join protocol: how a process that knows only an address gets a certificate and finds the nodes.
//!
//! It runs on a node's cluster port under its own ALPN name, and is all that a peer without a certificate can reach. Each request
//! has a stream of its own. Messages are MessagePack maps, so that fields can be added without a level.

use std::fmt;

use bytes::Bytes;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tertulia_shard_map::{
    ClusterId, Incarnation, Level, NodeId, RouterId, SlotCount, StoreId, StoreLocation, TopologyCopy, Weight, WorkerId,
};

use super::Check;

pub const ALPN: &[u8] = b"tertulia-join/1";
pub const REQUEST_BYTES_MAX: usize = 8 * 1024;
pub const ANSWER_BYTES_MAX: usize = 256 * 1024;
/// The ids that routers and workers choose for themselves. Ids in the configuration should be lower.
pub const CHOSEN_IDS: std::ops::Range<u32> = 100_000_000..1_000_000_000;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    /// Requests the CA certificates. Anybody may ask: a join token has only their hash, which is not enough to verify
    /// the node.
    Authorities,
    /// Lists the cluster's nodes. Only for operators and nodes.
    Members,
    /// From an operator, to a node that has no id yet: it becomes node 1, and waits for `Call::Found`.
    BecomeFirst,
    Certificate(CertificateRequest),
    /// Reports what a database contains, without changing it. Only for operators; the node need not have an id yet. The
    /// location defaults to that in the node's configuration.
    InspectStore {
        store: StoreId,
        location: Option<StoreLocation>,
    },
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CertificateRequest {
    pub applicant: Applicant,
    /// An uncompressed point of P-256.
    pub public_key: Bytes,
    /// A join token's secret. Without it, the certificate of the connection must entitle the applicant.
    pub token: Option<JoinSecret>,
    /// The process is running, and holds or held a certificate.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_renewal: bool,
    /// A new node that can issue its own certificate, and needs only an id.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_issuer: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Applicant {
    Router(RouterId),
    Worker(WorkerId),
    Node(NodeApplicant),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeApplicant {
    /// Generated before the first request, so that a retry gets the same id. A member later proves its identity with
    /// it.
    pub secret: JoinSecret,
    /// The node's id, if it has joined before. A node with an id is never added a second time.
    pub id: Option<NodeId>,
    pub address: String,
    pub home_store: Option<StoreId>,
    pub weight: Weight,
}

/// Random bytes that are never logged.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinSecret(pub [u8; 32]);

impl fmt::Debug for JoinSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JoinSecret(…)")
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum JoinReply {
    /// The CA certificates, in DER.
    Authorities(Vec<Bytes>),
    Members(Members),
    BecomeFirst,
    /// The chain is in DER, and begins with the applicant's certificate.
    Certificate {
        chain: Vec<Bytes>,
        members: Members,
    },
    Refused(JoinRefusal),
    /// Admission without a certificate: the answering node cannot issue one, but the new node can issue its own.
    Admitted {
        id: NodeId,
        members: Members,
    },
    Store {
        /// The store can be used only if this is empty.
        problems: Vec<Check>,
        /// `None` for a database that was never in a cluster.
        record: Option<Box<StoreRecord>>,
    },
}

/// A store's record of the cluster that it belongs, or belonged, to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreRecord {
    pub cluster: ClusterId,
    pub store: i64,
    pub slots: i32,
    /// `None` if only releases up to 0.2.0 have used the store.
    pub level: Option<Level>,
    /// Whether no node has opened a lane in the store since the cluster took it over.
    pub is_unused: bool,
    /// Processes that still write.
    pub writers: Vec<String>,
    /// `None` if only releases up to 0.3.0 have used the store.
    pub topology: Option<TopologyCopy>,
}

/// What a node knows of its cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Members {
    /// The answering node, if it has an id.
    pub own: Option<NodeId>,
    /// `None` before the cluster is initialised.
    pub slots: Option<SlotCount>,
    pub nodes: Vec<(NodeId, String)>,
    /// `None` before the cluster is initialised.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster: Option<ClusterId>,
    /// The newest start of each node.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub incarnations: Vec<(NodeId, Incarnation)>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum JoinRefusal {
    /// A temporary refusal: retry later, or ask another node.
    #[error("{0}")]
    NotNow(String),
    #[error("{0}")]
    Never(String),
}

pub fn encode(message: &impl Serialize) -> Vec<u8> {
    rmp_serde::to_vec_named(message).expect("these messages hold only numbers, bytes and text")
}

pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    crate::msgpack::read(bytes).ok()?.whole()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_join_request_matches_its_golden_bytes_and_rejects_truncation_or_trailing_bytes() {
        let applicant = Applicant::Router(RouterId::new(7));
        let request = Request::Certificate(CertificateRequest {
            applicant,
            public_key: Bytes::from_static(b"k"),
            token: None,
            is_renewal: false,
            has_issuer: false,
        });
        let golden = b"\x81\xabCertificate\x83\xa9applicant\x81\xa6Router\x07\xaapublic_key\xc4\x01k\xa5token\xc0";
        assert_eq!(encode(&request), golden);
        assert_eq!(decode(golden), Some(request));
        assert_eq!(decode::<Request>(&[golden, &b"\0"[..]].concat()), None);
        assert!((0..golden.len()).all(|length| decode::<Request>(&golden[..length]).is_none()));
    }
}
