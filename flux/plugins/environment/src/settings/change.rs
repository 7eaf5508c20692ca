//! How a key may change once a cluster runs with it. Each key declares that with `#[change(…)]`.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::scope::Scope;

/// The keyword `x-change` of the schema. For a mapping whose keys have their own, it is about
/// adding and removing the mapping or its entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Change {
    /// To any value. In each region, Terraform goes first, and then Flux.
    Free,
    /// To any value, and without `apply`.
    AtMerge,
    /// Only to a higher value, or to a list that starts with the deployed one.
    Upwards(Way),
    /// To any value, with further steps.
    Ordered(Order),
    /// Not at all.
    Never(Way),
    /// Not at all where a condition holds, and freely elsewhere.
    NeverIn(Scope, Way),
}

/// The further steps of a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// For `dns_record`.
    PublicName,
    /// For the `hosts` of an app.
    Hosts,
    /// For `domain`.
    Zone,
    /// For `git_url`.
    Source,
    /// For `image_repository`.
    Repository,
    /// For the keys that decide which images the clusters admit.
    Signatures,
    /// For the keys that decide which secrets the clusters need.
    Secrets,
    /// For `components`.
    Components,
    /// For `secret_recipients`.
    Recipients,
    /// For the size of a pool.
    Nodes,
    /// For `etcd_snapshots`.
    Snapshots,
    /// For the entries of `regions`.
    Regions,
}

/// How to get a value that a key cannot change to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Way {
    /// Another environment has it.
    NewEnvironment,
    /// Another region has it.
    NewRegion,
    /// Another worker pool has it.
    NewPool,
    /// The deployed value does no harm.
    Keep,
    /// For `public_endpoint`, which also depends on `admin_cidrs`.
    KeepEndpoint,
}

impl Change {
    /// Returns the declaration in a key's schema, if it has its own.
    pub fn in_schema(schema: &Json) -> Option<Self> {
        Self::deserialize(&schema["x-change"]).ok()
    }
}

/// The text for the reference.
impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Free => f.write_str("changes freely"),
            Self::AtMerge => f.write_str("changes at the merge"),
            Self::Upwards(_) => f.write_str("changes only upwards"),
            Self::Ordered(order) => write!(f, "changes in steps: {}", order.as_str()),
            Self::Never(_) => f.write_str("never changes"),
            Self::NeverIn(scope, _) => write!(f, "never changes {scope}"),
        }
    }
}

impl Order {
    const fn as_str(self) -> &'static str {
        match self {
            Self::PublicName => "the gateways serve both names until the new one works",
            Self::Hosts => "a host gets its certificate before the host that it replaces goes",
            Self::Zone => {
                "Flux uses the zone after its delegation. You can only add a domain, and not with `inferadb`"
            }
            Self::Source => "Flux moves after its credentials have read the new URL",
            Self::Repository => "the old repository stays allowed until nothing uses it",
            Self::Signatures => "the images are checked first",
            Self::Secrets => "new secrets are stored first",
            Self::Components => {
                "secrets and buckets exist before their use, and until its end. `inferadb` never changes"
            }
            Self::Recipients => "the secrets are encrypted again first",
            Self::Nodes => {
                "the database uses nodes after their creation. Its data leaves a node before the node goes"
            }
            Self::Snapshots => "the snapshots end before their access does",
            Self::Regions => "a region exists before the others refer to it",
        }
    }
}

impl Way {
    /// Returns the instruction, without its full stop.
    pub(crate) fn sentence(self) -> String {
        let way = match self {
            Self::NewEnvironment => "create another environment with the new value",
            Self::NewRegion => {
                "add a region with the new value, fail over to it, and remove the old one"
            }
            Self::NewPool => "add a pool with the new value, and remove the old one",
            Self::Keep => return "The deployed value does no harm".to_owned(),
            Self::KeepEndpoint => {
                "keep `admin_cidrs` if the APIs have public addresses. If they have none, set \
                 `public_endpoint` to `false`"
            }
        };
        format!("To get the new value, {way}")
    }
}
