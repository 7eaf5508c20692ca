//! What exists after `destroy`.

use inferadb_terminal::error::Result;
use serde::Serialize;

use crate::deployment::Deployment;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Remainder {
    pub(crate) kind: String,
    pub(crate) name: String,
    /// US dollars a month. `None` for what should have been deleted, whose size is not known.
    pub(crate) monthly_cost: Option<f64>,
}

/// What people call a resource, its type, its attribute with the name, and its monthly cost.
type Kind = (&'static str, &'static str, &'static str, f64);

impl Remainder {
    pub(super) fn new(kind: &str, name: &str, monthly_cost: f64) -> Self {
        Self {
            kind: kind.to_owned(),
            name: name.to_owned(),
            monthly_cost: Some(monthly_cost),
        }
    }

    /// Lists these kinds of resources in the account's state.
    pub(super) async fn of_account(deployment: &Deployment, kinds: &[Kind]) -> Result<Vec<Self>> {
        let has_state = deployment.shared_account().await?.has_bucket;
        let Some(terraform) = deployment.account_root()?.filter(|_| has_state) else {
            return Ok(Vec::new());
        };
        terraform.init(true).await?;
        let state = terraform.state().await?;
        let of_kind = |&(kind, resource, attribute, cost): &Kind| {
            let names = state.values(resource, attribute).into_iter();
            names.map(move |name| Self::new(kind, name, cost))
        };
        Ok(kinds.iter().flat_map(of_kind).collect())
    }
}
