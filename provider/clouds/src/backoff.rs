//! Pauses between the attempts of a call.

use std::time::Duration;

/// Longest pause between two attempts.
const MAX_PAUSE: Duration = Duration::from_secs(20);

/// Returns the pause after a number of failed attempts. It starts at `first` and doubles. Jitter
/// takes up to half of it away.
pub fn backoff(first: Duration, attempts: u32) -> Duration {
    let pause = first
        .saturating_mul(1 << attempts.saturating_sub(1).min(10))
        .min(MAX_PAUSE);
    pause.mul_f64(0.5 + 0.5 * rand::random::<f64>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_a_limit() {
        for (attempts, longest) in [
            (1, 500),
            (2, 1000),
            (6, 16_000),
            (7, 20_000),
            (u32::MAX, 20_000),
        ] {
            let pause = backoff(Duration::from_millis(500), attempts);
            let longest = Duration::from_millis(longest);
            assert!(
                (longest / 2..=longest).contains(&pause),
                "{pause:?} after {attempts} attempts"
            );
        }
    }
}
