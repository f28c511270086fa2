//! The join protocol: how a process that knows only an address gets a certificate and finds the nodes.
//!
//! It runs on a node's cluster port under its own ALPN name, and is all that a peer without a certificate can reach. Each request
//! has a stream of its own. Messages are MessagePack maps, so that fields can be added without a level.

use std::fmt;

use bytes::Bytes;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tertulia_shard_map::{NodeId, RouterId, SlotCount, StoreId, Weight, WorkerId};

pub const ALPN: &[u8] = b"tertulia-join/1";
pub const REQUEST_BYTES_MAX: usize = 4 * 1024;
pub const ANSWER_BYTES_MAX: usize = 256 * 1024;
/// The ids that routers and workers choose for themselves. Configured ones are expected below.
pub const CHOSEN_IDS: std::ops::Range<u32> = 100_000_000..1_000_000_000;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    /// From anybody. A process that has only a token's hash of the CA needs its certificate to verify the node.
    Authorities,
    /// From an operator.
    Members,
    /// From an operator, to a node that has no id yet: it becomes node 1, and waits for `Call::Found`.
    BecomeFirst,
    Certificate(CertificateRequest),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CertificateRequest {
    pub applicant: Applicant,
    /// An uncompressed point of P-256.
    pub public_key: Bytes,
    /// A join token's secret. Without it, the certificate of the connection must entitle the applicant.
    pub token: Option<JoinSecret>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Applicant {
    Router(RouterId),
    Worker(WorkerId),
    Node(NodeApplicant),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeApplicant {
    /// Made before the first request, so a repeated request gets the same id. It entitles a member to its certificates.
    pub secret: JoinSecret,
    /// The id that it has had. Such a node is never added again.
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
pub enum Answer {
    /// In DER.
    Authorities(Vec<Bytes>),
    Members(Members),
    BecomeFirst,
    /// The chain is in DER, and begins with the applicant's certificate.
    Certificate {
        chain: Vec<Bytes>,
        members: Members,
    },
    Refused(Refused),
}

/// What a node knows of its cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Members {
    /// The answering node, if it has an id.
    pub own: Option<NodeId>,
    /// `None` before the cluster is initialised.
    pub slots: Option<SlotCount>,
    pub nodes: Vec<(NodeId, String)>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Refused {
    /// Another node, or the same one later, may agree.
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
    fn requests_keep_their_bytes_and_nothing_may_follow_them() {
        let applicant = Applicant::Router(RouterId::new(7));
        let request =
            Request::Certificate(CertificateRequest { applicant, public_key: Bytes::from_static(b"k"), token: None });
        let golden = b"\x81\xabCertificate\x83\xa9applicant\x81\xa6Router\x07\xaapublic_key\xc4\x01k\xa5token\xc0";
        assert_eq!(encode(&request), golden);
        assert_eq!(decode(golden), Some(request));
        assert_eq!(decode::<Request>(&[golden, &b"\0"[..]].concat()), None);
        assert!((0..golden.len()).all(|length| decode::<Request>(&golden[..length]).is_none()));
    }
}
