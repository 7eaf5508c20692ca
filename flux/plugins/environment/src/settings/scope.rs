//! Where a key has an effect. Elsewhere it is an error, so that no value is silently ignored.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::component::Component;
use super::home::Home;

/// A condition in the keyword `x-scope` of the schema. Its name completes "only has an effect".
#[expect(missing_docs, reason = "the name in the schema describes each")]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum Scope {
    #[serde(rename = "in the profiles trial, staging and production")]
    Cloud,
    #[serde(rename = "in the profiles staging and production")]
    Full,
    #[serde(rename = "with the home `aws`")]
    HomeAws,
    #[serde(rename = "with the home `digitalocean`")]
    HomeDigitalOcean,
    #[serde(rename = "with the home `gcp`")]
    HomeGcp,
    #[serde(rename = "with the home `aws` or `gcp`")]
    HomeAwsOrGcp,
    #[serde(rename = "with InferaDB")]
    InferaDb,
    #[serde(rename = "with the component `foundationdb`")]
    FoundationDb,
    #[serde(rename = "with the component `monitoring`")]
    Monitoring,
    #[serde(rename = "with the component `logs`")]
    Logs,
    #[serde(rename = "with the component `traces`")]
    Traces,
    #[serde(rename = "with the component `long-term-metrics`")]
    LongTermMetrics,
    #[serde(rename = "with the component `policies`")]
    Policies,
    #[serde(rename = "with the component `tailscale`")]
    Tailscale,
    #[serde(rename = "with a `domain`")]
    Domain,
    #[serde(rename = "outside of a drill")]
    Permanent,
    #[serde(rename = "on AWS")]
    Aws,
    #[serde(rename = "outside of AWS")]
    OutsideAws,
    #[serde(rename = "on Google Cloud")]
    Gcp,
    #[serde(rename = "on DigitalOcean")]
    DigitalOcean,
    #[serde(rename = "on Docker")]
    Docker,
}

impl Scope {
    const fn of_home(home: Home) -> &'static [Self] {
        match home {
            Home::Aws => &[Self::HomeAws, Self::HomeAwsOrGcp],
            Home::DigitalOcean => &[Self::HomeDigitalOcean],
            Home::Gcp => &[Self::HomeGcp, Self::HomeAwsOrGcp],
        }
    }

    pub(crate) fn includes(self, file: &Json, region: &Json) -> bool {
        match self {
            Self::Cloud => file["profile"] != "dev",
            Self::Full => file["profile"] == "staging" || file["profile"] == "production",
            Self::HomeAws | Self::HomeDigitalOcean | Self::HomeGcp | Self::HomeAwsOrGcp => {
                Self::of_home(Home::of_file(file)).contains(&self)
            }
            Self::InferaDb => Component::InferaDb.is_in(file),
            Self::FoundationDb => Component::FoundationDb.is_in(file),
            Self::Monitoring => Component::Monitoring.is_in(file),
            Self::Logs => Component::Logs.is_in(file),
            Self::Traces => Component::Traces.is_in(file),
            Self::LongTermMetrics => Component::LongTermMetrics.is_in(file),
            Self::Policies => Component::Policies.is_in(file),
            Self::Tailscale => Component::Tailscale.is_in(file),
            Self::Domain => !file["domain"].is_null(),
            Self::Permanent => region["drill"] != true,
            Self::Aws => region["cloud"] == "aws",
            Self::OutsideAws => region["cloud"] != "aws",
            Self::Gcp => region["cloud"] == "gcp",
            Self::DigitalOcean => region["cloud"] == "digitalocean",
            Self::Docker => region["cloud"] == "docker",
        }
    }
}

impl fmt::Display for Scope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

/// Returns the first condition in a key's schema that the file or the key's region does not meet.
pub(crate) fn unmet_scope<'s>(schema: &'s Json, file: &Json, region: &Json) -> Option<&'s str> {
    let is_met = |scope: &Json| Scope::deserialize(scope).is_ok_and(|it| it.includes(file, region));
    schema["x-scope"]
        .as_array()?
        .iter()
        .find(|scope| !is_met(scope))?
        .as_str()
}
