//! The user's limits on the rate of requests and on retries. The defaults are those of
//! `digitalocean/digitalocean`.

use std::str::FromStr;
use std::time::Duration;

use backon::{BackoffBuilder as _, ExponentialBuilder};
use clouds::digitalocean::DigitalOceanSettings;
use clouds::{Error, Result};
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep_until};

pub(crate) struct Pacing {
    max_retries: u32,
    shortest_pause: Duration,
    longest_pause: Duration,
    interval: Duration,
    next_turn: Mutex<Instant>,
}

impl Pacing {
    /// Reads the limits from the settings, or else from the environment with `variable`.
    pub(crate) fn new(
        settings: &DigitalOceanSettings,
        variable: fn(&str) -> Option<String>,
    ) -> Result<Self> {
        let seconds =
            |setting: &'static str, value: Option<f64>, default: f64| -> Result<Duration> {
                duration(number(setting, value, variable)?.unwrap_or(default))
                    .ok_or_else(|| invalid(setting, "Use 0 to 3600 seconds."))
            };
        let rate: f64 = number(
            "requests_per_second",
            settings.requests_per_second,
            variable,
        )?
        .unwrap_or_default();
        let interval = duration(if rate > 0.0 { rate.recip() } else { rate });
        let retries: i64 =
            number("http_retry_max", settings.http_retry_max, variable)?.unwrap_or(4);
        let retries = u32::try_from(retries)
            .ok()
            .filter(|retries| *retries <= 1000);
        Ok(Self {
            max_retries: retries
                .ok_or_else(|| invalid("http_retry_max", "Use 0 to 1000 retries."))?,
            shortest_pause: seconds("http_retry_wait_min", settings.http_retry_wait_min, 1.0)?,
            longest_pause: seconds("http_retry_wait_max", settings.http_retry_wait_max, 30.0)?,
            interval: interval.ok_or_else(|| {
                invalid(
                    "requests_per_second",
                    "Use a higher rate, or 0 for no limit.",
                )
            })?,
            next_turn: Mutex::new(Instant::now()),
        })
    }

    pub(crate) async fn wait_for_turn(&self) {
        if !self.interval.is_zero() {
            let mut next_turn = self.next_turn.lock().await;
            sleep_until(*next_turn).await;
            *next_turn = Instant::now() + self.interval;
        }
    }

    /// Returns the pause before each retry.
    pub(crate) fn pauses(&self) -> impl Iterator<Item = Duration> + use<> {
        let longest = self.longest_pause;
        let pauses = ExponentialBuilder::new()
            .with_jitter()
            .with_min_delay(self.shortest_pause)
            .with_max_delay(longest)
            .with_max_times(self.max_retries as usize);
        // Jitter comes on top of the limit.
        pauses.build().map(move |pause| pause.min(longest))
    }
}

/// Returns a setting, or else the environment variable of its name.
fn number<T: FromStr>(
    setting: &'static str,
    value: Option<T>,
    variable: fn(&str) -> Option<String>,
) -> Result<Option<T>> {
    if value.is_some() {
        return Ok(value);
    }
    let name = format!("DIGITALOCEAN_{}", setting.to_uppercase());
    variable(&name)
        .map(|text| text.parse::<T>())
        .transpose()
        .map_err(|_| invalid(setting, &format!("Set `{name}` to a number.")))
}

fn duration(seconds: f64) -> Option<Duration> {
    Duration::try_from_secs_f64(seconds)
        .ok()
        .filter(|duration| *duration <= Duration::from_hours(1))
}

fn invalid(setting: &'static str, message: &str) -> Error {
    Error::Settings {
        setting,
        message: message.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_precede_variables() {
        let settings = DigitalOceanSettings {
            http_retry_wait_max: Some(7.0),
            ..DigitalOceanSettings::default()
        };
        let pacing = Pacing::new(&settings, |_| Some("2".to_owned())).unwrap();
        assert_eq!(
            (pacing.max_retries, pacing.interval),
            (2, Duration::from_millis(500))
        );
        let pauses: Vec<u64> = pacing.pauses().map(|pause| pause.as_secs()).collect();
        assert!(matches!(pauses[..], [2..=4, 4..=7]), "{pauses:?}");
    }

    #[test]
    fn no_pause_exceeds_the_limit() {
        let settings = DigitalOceanSettings {
            http_retry_max: Some(1000),
            ..DigitalOceanSettings::default()
        };
        let pauses = Pacing::new(&settings, |_| None).unwrap().pauses();
        assert_eq!(pauses.max(), Some(Duration::from_secs(30)));
    }

    #[test]
    fn refuses_invalid_numbers() {
        assert!(
            Pacing::new(&DigitalOceanSettings::default(), |_| Some(
                "fast".to_owned()
            ))
            .is_err()
        );
        for rate in [-1.0, 1e-30, f64::NAN] {
            let settings = DigitalOceanSettings {
                requests_per_second: Some(rate),
                ..DigitalOceanSettings::default()
            };
            assert!(Pacing::new(&settings, |_| None).is_err(), "{rate}");
        }
    }

    #[tokio::test]
    async fn concurrent_requests_take_turns() {
        let settings = DigitalOceanSettings {
            requests_per_second: Some(64.0),
            ..DigitalOceanSettings::default()
        };
        let started = Instant::now();
        let pacing = Pacing::new(&settings, |_| None).unwrap();
        tokio::join!(
            pacing.wait_for_turn(),
            pacing.wait_for_turn(),
            pacing.wait_for_turn()
        );
        assert!(started.elapsed() >= Duration::from_millis(31));
    }
}
