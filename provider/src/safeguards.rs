//! Settings that make an unattended run stop: the limit on disruption, and the strict refresh.

use std::str::FromStr;

use tf_provider::{Diagnostic, Value};

pub(crate) const MAX_DISRUPTION: &str = "INFERADB_MAX_DISRUPTION";
pub(crate) const STRICT_REFRESH: &str = "INFERADB_STRICT_REFRESH";

/// The most that an apply does to running nodes. Each level includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Disruption {
    None,
    /// Nodes reboot, or the only API server restarts.
    Reboot,
    /// Nodes are deleted with their disks.
    Replace,
}

impl Disruption {
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Reboot => "reboot",
            Self::Replace => "replace",
        }
    }

    pub(crate) fn validate(text: &str) -> Result<(), String> {
        text.parse::<Self>().map(drop)
    }
}

impl FromStr for Disruption {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        [Self::None, Self::Reboot, Self::Replace]
            .into_iter()
            .find(|level| level.as_str() == text)
            .ok_or_else(|| format!("Use `none`, `reboot` or `replace`, not `{text}`."))
    }
}

/// What applies to all clusters of a run.
#[derive(Default)]
pub(crate) struct Safeguards {
    pub(crate) max_disruption: Option<Disruption>,
    pub(crate) strict_refresh: bool,
}

impl Safeguards {
    /// Reads the provider's attribute and the environment. The stricter one applies, so that a
    /// configuration cannot loosen what its CI job demands.
    pub(crate) fn new(strict_refresh: &Value<bool>) -> Result<Self, Diagnostic> {
        let is_configured = !matches!(strict_refresh, Value::Null | Value::Known(false));
        Ok(Self {
            max_disruption: variable(MAX_DISRUPTION, "`none`, `reboot` or `replace`")?,
            strict_refresh: variable(STRICT_REFRESH, "`true` or `false`")? == Some(true)
                || is_configured,
        })
    }
}

fn variable<T: FromStr>(name: &str, choices: &str) -> Result<Option<T>, Diagnostic> {
    let Some(text) = std::env::var_os(name).filter(|text| !text.is_empty()) else {
        return Ok(None);
    };
    text.to_string_lossy().parse().map(Some).map_err(|_| {
        Diagnostic::error(format!("Invalid `{name}`"))
            .detail(format!("Use {choices}, not `{}`.", text.display()))
    })
}
