//! The root with what the regions of an environment share.

use clouds::ProviderType;
use serde_json::json;

use super::providers::{self, Root};
use crate::environment::Environment;
use crate::hcl::Body;

const MODULES: &str = "../../modules";

/// Returns `None` if the home has no such root.
pub(super) fn root(environment: &Environment) -> Option<Root> {
    let settings = environment.settings();
    let home = environment.home()?.api();
    let call = home.account_module(environment.name(), settings)?;
    let on_aws = settings.account.as_ref().and(settings.first_state_region());
    let mut providers = Vec::from_iter(on_aws.map(|region| providers::aws(environment, region)));
    // The provider is needed even without a billing account, to delete an earlier budget.
    if settings.gcp_project.is_some() {
        providers.push(providers::google(environment));
    }
    let account = providers::module(&settings.release, MODULES, call.module).append(call.arguments);
    let mut root = Body::new().block(r#"module "account""#, account);
    if let Some(billing_account) = &settings.gcp_billing_account {
        let budget =
            providers::module(&settings.release, MODULES, "gcp-cost-alerts").values(&json!({
                "environment": environment.name(),
                "billing_account": billing_account,
                "monthly_limit": settings.budget_on(ProviderType::Gcp),
                "emails": [settings.email],
            }));
        root = root.block(r#"module "gcp_budget""#, budget);
    }
    root = root.output(
        "name_servers",
        "Name servers of the zone.",
        "module.account.name_servers",
    );
    Some(providers::root(providers, root.gap().append(call.outputs)))
}
