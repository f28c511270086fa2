//! Several runs of each server: medians, and how Tertulia stands beside the others.

use std::{collections::BTreeMap, fmt};

use anyhow::ensure;

use crate::{
    peers::Peer,
    results::{Cpu, Latency, Measured},
};

#[derive(Debug, PartialEq)]
pub struct Comparison(Vec<Row>);

#[derive(Debug, PartialEq)]
struct Row {
    peer: Peer,
    runs: usize,
    per_second: f64,
    ack: Latency,
    cpu_us: Cpu,
    /// Tertulia's messages a second for each of this one's.
    times: f64,
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    let middle = values.len() / 2;
    if values.len() % 2 == 1 { values[middle] } else { f64::midpoint(values[middle - 1], values[middle]) }
}

impl Comparison {
    pub fn of(measured: &[Measured]) -> anyhow::Result<Self> {
        let mut by_peer: BTreeMap<Peer, Vec<&Measured>> = BTreeMap::new();
        measured.iter().for_each(|it| by_peer.entry(it.peer).or_default().push(it));
        ensure!(!by_peer.is_empty(), "nothing was measured");
        let is_alike = |it: &Measured| {
            (it.rate, it.pairs, &it.profile) == (measured[0].rate, measured[0].pairs, &measured[0].profile)
        };
        ensure!(
            measured.iter().all(is_alike),
            "runs with different profiles, rates or numbers of pairs cannot be compared"
        );
        let of = |runs: &[&Measured], part: fn(&Measured) -> f64| median(runs.iter().map(|it| part(it)));
        let own = by_peer.get(&Peer::Tertulia).map(|runs| of(runs, |it| it.per_second));
        let rows = by_peer.into_iter().map(|(peer, runs)| {
            let per_second = of(&runs, |it| it.per_second);
            Row {
                peer,
                runs: runs.len(),
                per_second,
                ack: Latency {
                    p50: of(&runs, |it| it.ack.p50),
                    p95: of(&runs, |it| it.ack.p95),
                    p99: of(&runs, |it| it.ack.p99),
                },
                cpu_us: Cpu {
                    servers: of(&runs, |it| it.cpu_us.servers),
                    postgres: of(&runs, |it| it.cpu_us.postgres),
                    driver: of(&runs, |it| it.cpu_us.driver),
                },
                times: own.unwrap_or(f64::NAN) / per_second,
            }
        });
        Ok(Self(rows.collect()))
    }
}

fn thousands(value: f64) -> String {
    let value = value.round() as u64;
    if value < 1_000 { value.to_string() } else { format!("{},{:03}", value / 1_000, value % 1_000) }
}

impl fmt::Display for Comparison {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "| | messages/s | µs a message: servers / Postgres | p50 / p95 / p99, ms | Tertulia is | runs |")?;
        writeln!(f, "|---|---|---|---|---|---|")?;
        for Row { peer, runs, per_second, ack, cpu_us, times } in &self.0 {
            let times =
                if *peer == Peer::Tertulia || times.is_nan() { String::new() } else { format!("{times:.2} ×") };
            writeln!(
                f,
                "| {} | {} | {:.0} / {:.0} | {:.1} / {:.1} / {:.1} | {times} | {runs} |",
                peer.title(),
                thousands(*per_second),
                cpu_us.servers,
                cpu_us.postgres,
                ack.p50,
                ack.p95,
                ack.p99
            )?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(peer: Peer, per_second: f64) -> Measured {
        let latency = Latency { p50: 1.0, p95: 2.0, p99: 3.0 };
        let cpu_us = Cpu { servers: 10.0, postgres: 20.0, driver: 5.0 };
        Measured {
            peer,
            profile: None,
            rate: None,
            pairs: 1,
            messages: 1,
            per_second,
            ack: latency,
            arrival: latency,
            cpu_us,
        }
    }

    #[test]
    fn medians_are_compared_so_that_one_odd_run_counts_little() {
        let runs = [
            (Peer::Tertulia, 900.0),
            (Peer::Ejabberd, 310.0),
            (Peer::Tertulia, 1_200.0),
            (Peer::Ejabberd, 290.0),
            (Peer::Tertulia, 7.0),
        ];
        let comparison = Comparison::of(&runs.map(|(peer, per_second)| run(peer, per_second))).expect("runs");
        let text = comparison.to_string();
        assert!(text.contains("| Tertulia | 900 | 10 / 20 | 1.0 / 2.0 / 3.0 |  | 3 |"), "{text}");
        assert!(text.contains("| ejabberd | 300 | 10 / 20 | 1.0 / 2.0 / 3.0 | 3.00 × | 2 |"), "{text}");
    }

    #[test]
    fn runs_with_different_parameters_are_not_compared() {
        let (one, other) = (run(Peer::Tertulia, 1.0), run(Peer::Ceiling, 1.0));
        assert!(Comparison::of(&[one.clone(), Measured { rate: Some(500), ..other.clone() }]).is_err());
        assert!(Comparison::of(&[one, Measured { pairs: 2, ..other }]).is_err());
        assert!(Comparison::of(&[]).is_err());
    }
}
