//! The user's limits on the rate of requests and on retries.

use std::str::FromStr;
use std::time::Duration;

use clouds::digitalocean::DigitalOceanSettings;
use clouds::{Error, Result};
use s3_client::Limits;

/// Reads the limits from the settings, or else from the environment with `variable`.
pub(crate) fn read(
    settings: &DigitalOceanSettings,
    variable: fn(&str) -> Option<String>,
) -> Result<Limits> {
    let defaults = Limits::default();
    let seconds = |setting: &'static str, value: Option<f64>, default| -> Result<Duration> {
        number(setting, value, variable)?
            .map_or(Some(default), duration)
            .ok_or_else(|| invalid(setting, "Use 0 to 3600 seconds."))
    };
    let rate: f64 = number(
        "requests_per_second",
        settings.requests_per_second,
        variable,
    )?
    .unwrap_or_default();
    let interval = duration(if rate > 0.0 { rate.recip() } else { rate });
    let retries = number("http_retry_max", settings.http_retry_max, variable)?;
    let retries = u32::try_from(retries.unwrap_or(defaults.max_retries.into()))
        .ok()
        .filter(|retries| *retries <= 1000);
    Ok(Limits {
        max_retries: retries.ok_or_else(|| invalid("http_retry_max", "Use 0 to 1000 retries."))?,
        shortest_pause: seconds(
            "http_retry_wait_min",
            settings.http_retry_wait_min,
            defaults.shortest_pause,
        )?,
        longest_pause: seconds(
            "http_retry_wait_max",
            settings.http_retry_wait_max,
            defaults.longest_pause,
        )?,
        interval: interval.ok_or_else(|| {
            invalid(
                "requests_per_second",
                "Use a higher rate, or 0 for no limit.",
            )
        })?,
    })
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
        let limits = read(&settings, |_| Some("2".to_owned())).unwrap();
        assert_eq!(
            (limits.max_retries, limits.interval),
            (2, Duration::from_millis(500))
        );
        let pauses: Vec<u64> = limits.pauses().map(|pause| pause.as_secs()).collect();
        assert!(matches!(pauses[..], [2..=4, 4..=7]), "{pauses:?}");
    }

    #[test]
    fn no_pause_exceeds_the_limit() {
        let settings = DigitalOceanSettings {
            http_retry_max: Some(1000),
            ..DigitalOceanSettings::default()
        };
        let pauses = read(&settings, |_| None).unwrap().pauses();
        assert_eq!(pauses.max(), Some(Duration::from_secs(30)));
    }

    #[test]
    fn refuses_invalid_numbers() {
        assert!(
            read(&DigitalOceanSettings::default(), |_| Some(
                "fast".to_owned()
            ))
            .is_err()
        );
        for rate in [-1.0, 1e-30, f64::NAN] {
            let settings = DigitalOceanSettings {
                requests_per_second: Some(rate),
                ..DigitalOceanSettings::default()
            };
            assert!(read(&settings, |_| None).is_err(), "{rate}");
        }
    }
}
