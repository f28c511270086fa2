//! Measures packet loss and round-trip times on the connections to other processes, for metrics and `tertuliactl doctor`.

use std::{
    collections::BTreeMap,
    future::pending,
    time::{Duration, Instant},
};

use metrics::{counter, histogram};
use parking_lot::Mutex;
use tertulia_wire::cluster::Check;
use tokio::time::sleep;

use crate::{
    PeerName,
    metrics::{RPC_PACKETS_LOST_TOTAL, RPC_PACKETS_TOTAL, RPC_ROUND_TRIP_SECONDS},
};

const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);
/// The weight of a sample halves in this time.
const HALF_LIFE: Duration = Duration::from_secs(5);
/// The same limits as in the alert `TertuliaNetworkPoor`.
const LOSS_MAX: f64 = 0.02;
const ROUND_TRIP_MAX: Duration = Duration::from_millis(100);
/// Fewer lost packets or slow samples may be chance.
const EVIDENCE_MIN: f64 = 3.0;
const NAMED_MAX: usize = 5;

/// The recent quality of the network to each peer.
#[derive(Default)]
pub(super) struct Network {
    peers: Mutex<BTreeMap<PeerName, (Instant, Counts)>>,
}

#[derive(Debug, Default, Clone, Copy)]
struct Counts {
    sent: f64,
    lost: f64,
    samples: f64,
    slow: f64,
}

impl Counts {
    fn add_decayed(self, older: Self, age: Duration) -> Self {
        let weight = 0.5_f64.powf(age.div_duration_f64(HALF_LIFE));
        Self {
            sent: self.sent + weight * older.sent,
            lost: self.lost + weight * older.lost,
            samples: self.samples + weight * older.samples,
            slow: self.slow + weight * older.slow,
        }
    }

    fn is_lossy(&self) -> bool {
        self.lost >= EVIDENCE_MIN && self.lost > LOSS_MAX * self.sent
    }

    fn is_slow(&self) -> bool {
        self.slow >= EVIDENCE_MIN && 2.0 * self.slow > self.samples
    }
}

impl Network {
    /// Samples a connection until the future is dropped. Those through memory and those of operators do not count.
    pub async fn watch(&self, peer: PeerName, quic: Option<&quinn::Connection>) -> ! {
        let Some(quic) = quic.filter(|_| peer != PeerName::Operator) else { pending().await };
        let (sent_total, lost_total) = (counter!(RPC_PACKETS_TOTAL), counter!(RPC_PACKETS_LOST_TOTAL));
        let (round_trip, mut before) = (histogram!(RPC_ROUND_TRIP_SECONDS), quic.stats().path);
        loop {
            sleep(SAMPLE_INTERVAL).await;
            let now = quic.stats().path;
            let (sent, lost) = (now.sent_packets - before.sent_packets, now.lost_packets - before.lost_packets);
            sent_total.increment(sent);
            lost_total.increment(lost);
            round_trip.record(now.rtt.as_secs_f64());
            let slow = f64::from(u8::from(now.rtt > ROUND_TRIP_MAX));
            self.add(peer, Counts { sent: sent as f64, lost: lost as f64, samples: 1.0, slow }, Instant::now());
            before = now;
        }
    }

    fn add(&self, peer: PeerName, sample: Counts, now: Instant) {
        let mut peers = self.peers.lock();
        if !peers.contains_key(&peer) {
            peers.retain(|_, (at, _)| now.saturating_duration_since(*at) < 10 * HALF_LIFE);
        }
        let (at, counts) = peers.entry(peer).or_insert((now, Counts::default()));
        (*at, *counts) = (now, sample.add_decayed(*counts, now.saturating_duration_since(*at)));
    }

    pub fn checks(&self, now: Instant) -> Vec<Check> {
        let peers = self.peers.lock();
        let check = |is_poor: fn(&Counts) -> bool, what: String| {
            let current = |(at, counts): &(Instant, Counts)| {
                Counts::default().add_decayed(*counts, now.saturating_duration_since(*at))
            };
            let poor = peers.iter().filter(|(_, seen)| is_poor(&current(seen)));
            let names = Vec::from_iter(poor.take(NAMED_MAX).map(|(peer, _)| peer.to_string())).join(", ");
            let fix = "check the network between these machines, and their CPU load";
            (!names.is_empty()).then(|| Check::warning("network", format!("{what} to {names}"), fix))
        };
        let lossy = check(Counts::is_lossy, format!("loses over {} % of the packets", 100.0 * LOSS_MAX));
        let slow = check(Counts::is_slow, format!("has round trips of over {} ms", ROUND_TRIP_MAX.as_millis()));
        lossy.into_iter().chain(slow).collect()
    }
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::NodeId;

    use super::*;

    #[test]
    fn the_network_check_warns_about_a_peer_only_during_sustained_packet_loss_or_delay() {
        let (network, start) = (Network::default(), Instant::now());
        for second in 0..10 {
            let stray = f64::from(u8::from(second == 9));
            for (node, lost, slow) in [(1, stray, stray), (2, 5.0, 0.0), (3, 0.0, 1.0)] {
                let sample = Counts { sent: 100.0, lost, samples: 1.0, slow };
                network.add(PeerName::Node(NodeId::new(node)), sample, start + second * SAMPLE_INTERVAL);
            }
        }
        let texts =
            |seconds| Vec::from_iter(network.checks(start + seconds * SAMPLE_INTERVAL).into_iter().map(|it| it.text));
        assert_eq!(texts(10), ["loses over 2 % of the packets to node-2", "has round trips of over 100 ms to node-3"]);
        assert_eq!(texts(40), [""; 0]);
    }
}
