//! How long to wait before the next attempt. Pure.

use std::time::Duration;

/// The longest delay after each failed attempt, as a multiple of the first. The last value applies to all later attempts.
const FACTORS: [u32; 5] = [1, 3, 6, 12, 30];

/// Exponential backoff with full jitter, so that jobs that failed together are not retried together. `random` is from 0
/// to 1.
pub fn backoff(first: Duration, attempts: u32, random: f64) -> Duration {
    let place = usize::try_from(attempts.saturating_sub(1)).unwrap_or(usize::MAX).min(FACTORS.len() - 1);
    (first * FACTORS[place]).mul_f64(random.clamp(0.0, 1.0))
}

/// The delay for a job that found no capacity. It grows with the job's age, so that waiting jobs do not keep workers
/// busy.
pub fn postponement(age: Duration, random: f64) -> Duration {
    const LEAST: Duration = Duration::from_secs(1);
    const MOST: Duration = Duration::from_secs(60);
    (LEAST + age.min(MOST).mul_f64(random.clamp(0.0, 1.0))).min(MOST)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backoff_grows_to_its_maximum_with_full_jitter() {
        let backoff = |attempts, random| backoff(Duration::from_secs(10), attempts, random);
        let longest: Vec<u64> = (0..8).map(|attempts| backoff(attempts, 1.0).as_secs()).collect();
        assert_eq!(longest, [10, 10, 30, 60, 120, 300, 300, 300]);
        assert_eq!((backoff(3, 0.0), backoff(3, 0.5)), (Duration::ZERO, Duration::from_secs(30)));
    }

    #[test]
    fn the_postponement_delay_grows_with_job_age_up_to_a_maximum() {
        let after = |age_s, random| postponement(Duration::from_secs(age_s), random).as_secs();
        assert_eq!([after(0, 1.0), after(10, 0.0), after(10, 0.5), after(1_000_000, 1.0)], [1, 1, 6, 60]);
    }
}
