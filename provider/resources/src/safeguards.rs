//! Settings that limit a run: its disruption, what a refresh may leave unchecked, and the services
//! that it calls.

use std::str::FromStr;

use provider_requests::{Disruption, MAX_DISRUPTION, PLUGIN_FOLLOWS_FLUX, PREVIEW_DESTROY};
use tf_provider::{Diagnostic, Value};

use crate::gate::{Gate, SKIP_GATE};

pub(crate) const STRICT_REFRESH: &str = "INFERADB_STRICT_REFRESH";
pub(crate) const SKIP_GLOBAL_SERVICES: &str = "INFERADB_SKIP_GLOBAL_SERVICES";
pub(crate) const REBUILD_INVENTORY: &str = "INFERADB_REBUILD_INVENTORY";

/// What applies to all clusters of a run.
#[derive(Default)]
pub(crate) struct Safeguards {
    pub(crate) max_disruption: Option<Disruption>,
    pub(crate) strict_refresh: bool,
    /// Whether the run only repairs existing clusters, while IAM and Route 53 are unavailable.
    pub(crate) skip_global_services: bool,
    /// Whether a missing inventory is lost, and not just in another place.
    pub(crate) rebuild_inventory: bool,
    /// Whether the plan of a destroy only lists what it would delete once the holds allow it.
    pub(crate) previews_destroy: bool,
    /// Who judges a new revision of Flux' folder.
    pub(crate) revisions: Judge,
}

/// Who refuses a revision that deletes data, and waits until Flux has deployed it.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Judge {
    #[default]
    Provider,
    /// It renders both revisions, so it knows what the provider can only suspect.
    Plugin,
}

impl Safeguards {
    /// Reads the provider's attribute and the environment variables. The stricter setting applies,
    /// so that a configuration cannot loosen what its CI job demands.
    pub(crate) fn new(strict_refresh: &Value<bool>) -> Result<Self, Diagnostic> {
        let is_configured = !matches!(strict_refresh, Value::Null | Value::Known(false));
        let safeguards = Self {
            max_disruption: variable(MAX_DISRUPTION, "`none`, `reboot` or `replace`")?,
            strict_refresh: variable(STRICT_REFRESH, "`true` or `false`")? == Some(true)
                || is_configured,
            skip_global_services: variable(SKIP_GLOBAL_SERVICES, "`true` or `false`")?
                == Some(true),
            rebuild_inventory: variable(REBUILD_INVENTORY, "`true` or `false`")? == Some(true),
            previews_destroy: variable(PREVIEW_DESTROY, "`true` or `false`")? == Some(true),
            revisions: match variable(PLUGIN_FOLLOWS_FLUX, "`true` or `false`")? {
                Some(true) => Judge::Plugin,
                _ => Judge::Provider,
            },
        };
        if safeguards.strict_refresh && safeguards.skip_global_services {
            return Err(
                Diagnostic::error("A strict refresh cannot skip IAM and Route 53").detail(format!(
                    "Unset `{SKIP_GLOBAL_SERVICES}`, or run Terraform without `strict_refresh` and \
                     `{STRICT_REFRESH}`."
                )),
            );
        }
        Ok(safeguards)
    }

    /// Refuses an operation that needs IAM or Route 53 while they are skipped. It would stop
    /// halfway, or conclude that a DNS record is missing because it has not read it.
    pub(crate) fn require_global_services(&self, operation: &str) -> Result<(), Diagnostic> {
        if !self.skip_global_services {
            return Ok(());
        }
        Err(
            Diagnostic::error(format!("Cannot {operation} without IAM and Route 53")).detail(
                format!(
                    "`{SKIP_GLOBAL_SERVICES}` only allows updates of existing clusters. Nothing \
                     was changed. Revert the other changes, or unset the variable."
                ),
            ),
        )
    }

    /// Returns the warning about what a refresh leaves out, if it skips the global services.
    pub(crate) fn skipped(&self, objects: &str) -> Option<Diagnostic> {
        self.skip_global_services.then(|| {
            Diagnostic::warning(format!("Not checked: {objects}")).detail(format!(
                "`{SKIP_GLOBAL_SERVICES}` is set. Apply again without it when IAM and Route 53 \
                 are available."
            ))
        })
    }
}

/// Returns the gate of a run. Only an environment variable skips it, so that no configuration can
/// turn it off for good.
pub(crate) fn gate() -> Result<Gate, Diagnostic> {
    let is_skipped = variable(SKIP_GATE, "`true` or `false`")?;
    Ok(Gate::new(is_skipped == Some(true)))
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
