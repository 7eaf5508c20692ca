//! Pauses between the attempts of a call.

use std::time::Duration;

use backon::ExponentialBuilder;

/// Longest pause between two attempts.
const MAX_PAUSE: Duration = Duration::from_secs(20);

/// Returns pauses that start at `first` and double. Jitter takes up to half of each away. They
/// never end, so the caller must limit the attempts or their time.
pub fn backoff(first: Duration) -> ExponentialBuilder {
    // The jitter of backon adds up to the whole pause.
    ExponentialBuilder::new()
        .with_min_delay(first / 2)
        .with_max_delay(MAX_PAUSE / 2)
        .with_jitter()
        .without_max_times()
}

#[cfg(test)]
mod tests {
    use backon::BackoffBuilder;

    use super::*;

    #[test]
    fn pauses_double_up_to_a_limit() {
        for (attempts, longest) in [
            (1, 500),
            (2, 1000),
            (6, 16_000),
            (7, 20_000),
            (10_000, 20_000),
        ] {
            let pause = backoff(Duration::from_millis(500))
                .build()
                .nth(attempts - 1)
                .unwrap();
            let longest = Duration::from_millis(longest);
            assert!(
                (longest / 2..=longest).contains(&pause),
                "{pause:?} after {attempts} attempts"
            );
        }
    }
}
