//! Who is told about alerts.

use inferadb_environment_macros::keys;
use schemars::JsonSchema;
use serde::Deserialize;

use super::change::{Change, Order};
use super::formats;

/// The receivers of alerts. Each reads the secret with its name.
#[keys]
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[allow(clippy::struct_excessive_bools, reason = "each is a key of the file")]
pub struct Alerts {
    /// An address that gets each page.
    #[change(Ordered(Order::Secrets))]
    pub email: Option<Email>,
    /// Whether a URL gets each page, as Alertmanager's JSON. Defaults to `false`.
    #[serde(default)]
    #[change(Ordered(Order::Secrets))]
    pub webhook: bool,
    /// Whether each page opens an incident in PagerDuty. Defaults to `false`.
    #[serde(default)]
    #[change(Ordered(Order::Secrets))]
    pub pagerduty: bool,
    /// Whether Slack gets all alerts in `#alerts`, and Flux' events in `#deploys`. Defaults to
    /// `false`.
    #[serde(default)]
    #[change(Ordered(Order::Secrets))]
    pub slack: bool,
    /// Whether a URL gets a request every minute, so that a service outside of the cluster can page
    /// when they stop. Defaults to `false`.
    #[serde(default)]
    #[change(Ordered(Order::Secrets))]
    pub heartbeat: bool,
}

/// The recipient of pages, and the SMTP account that sends them.
#[keys]
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Email {
    /// Address of the recipient.
    #[schemars(pattern(formats::EMAIL), example = &"oncall@example.com")]
    #[change(Free)]
    pub to: String,
    /// Address of the sender.
    #[schemars(pattern(formats::EMAIL), example = &"alerts@example.com")]
    #[change(Free)]
    pub from: String,
    /// Name of the SMTP server.
    #[schemars(pattern(formats::DOMAIN), example = &"smtp.example.com")]
    #[change(Free)]
    pub smtp_host: String,
    /// Its port. Port 465 has implicit TLS, and all others need STARTTLS.
    #[schemars(range(min = 1), example = 2587)]
    #[change(Free)]
    pub smtp_port: u16,
    /// Name of the account.
    #[schemars(pattern(formats::USERNAME), example = &"alerts@example.com")]
    #[change(Free)]
    pub smtp_username: String,
}

impl Alerts {
    /// Returns the names of the receivers that are set.
    pub fn receivers(&self) -> impl Iterator<Item = &'static str> + use<> {
        let receivers = [
            ("slack", self.slack),
            ("pagerduty", self.pagerduty),
            ("email", self.email.is_some()),
            ("webhook", self.webhook),
            ("heartbeat", self.heartbeat),
        ];
        receivers
            .into_iter()
            .filter_map(|(name, is_set)| is_set.then_some(name))
    }

    /// Returns whether a person is told about a critical alert.
    pub fn pages(&self) -> bool {
        self.email.is_some() || self.webhook || self.pagerduty || self.slack
    }
}
