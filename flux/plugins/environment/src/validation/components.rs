//! What the components and the receivers of alerts need.

use clouds::ProviderType;
use serde_json::json;

use crate::settings::{Checked, Component, Settings, require};

/// DigitalOcean blocks them for all Droplets (its page "Why is SMTP blocked?").
const SMTP_PORTS: [u16; 3] = [25, 465, 587];

pub(super) fn check(settings: &Settings) -> Checked {
    let profile = settings.profile;
    for component in &settings.components {
        require(
            profile.is_full() || !component.needs_full_profile(),
            &["components"],
            format!(
                "the component `{component}` is not supported in the profile `{profile}`. Remove \
                 it, or use `staging` or `production`."
            ),
        )?;
        let missing = component.dependencies(profile).iter();
        let missing: Vec<String> = missing
            .filter(|it| !settings.has(**it))
            .map(Component::to_string)
            .collect();
        require(
            missing.is_empty(),
            &["components"],
            format!(
                "the component `{component}` needs `{}`. Add that to `components`, or pass \
                 `--with {}` to `init`.",
                missing.join("` and `"),
                missing.join(",")
            ),
        )?;
    }
    let days = json!(settings.observability_retention_days);
    for (component, key, _) in Component::WITH_BUCKETS {
        require(
            !settings.has(component) || !days[key].is_null(),
            &["observability_retention_days"],
            format!(
                "the component `{component}` keeps its data in a bucket. Set \
                 `observability_retention_days.{key}`."
            ),
        )?;
    }
    check_email(settings)
}

pub(super) fn check_standbys(settings: &Settings) -> Checked {
    require(
        !settings.has_database()
            || settings.regions.len() == 1
            || settings.has(Component::Tailscale),
        &["components"],
        "a standby copies the database through a tailnet. Add `tailscale` to `components`, or pass \
         `--with tailscale` to `init`.",
    )
}

fn check_email(settings: &Settings) -> Checked {
    let email = settings.alerts.as_ref().and_then(|it| it.email.as_ref());
    let mut clouds = settings.regions.iter().map(|region| region.cloud);
    let is_blocked = email.is_some_and(|email| SMTP_PORTS.contains(&email.smtp_port))
        && clouds.any(|cloud| cloud == ProviderType::DigitalOcean);
    require(
        !is_blocked,
        &["alerts", "email", "smtp_port"],
        "DigitalOcean blocks this port, so no page would arrive. Use another port of your SMTP \
         service, such as 2525 or 2587.",
    )
}
