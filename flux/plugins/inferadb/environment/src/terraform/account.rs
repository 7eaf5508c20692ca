//! The root with what the regions of an environment share.

use std::collections::BTreeSet;

use clouds::ProviderType;
use serde_json::{Value as Json, json};

use super::hcl::Body;
use super::providers;
use crate::environment::Environment;
use crate::settings::{Home, Settings};

const MODULES: &str = "../../modules";

pub(super) fn root(environment: &Environment) -> Body {
    let settings = environment.settings();
    let is_on_aws = environment.home() == Some(Home::Aws);
    let first = settings.state_regions.first().filter(|_| is_on_aws);
    let mut providers = Vec::from_iter(first.map(|region| providers::aws(environment, region)));
    // The provider is needed even without a billing account, to delete an earlier budget.
    if settings.gcp_project.is_some() {
        providers.push(providers::google(environment));
    }
    let account = if is_on_aws {
        on_aws(environment)
    } else {
        on_google(environment)
    };
    let mut root = providers::root(providers).block(r#"module "account""#, account);
    if let Some(billing_account) = &settings.gcp_billing_account {
        let budget =
            providers::module(&settings.release, MODULES, "gcp-cost-alerts").values(&json!({
                "environment": environment.name(),
                "billing_account": billing_account,
                "monthly_limit": monthly_limit(environment, ProviderType::Gcp),
                "emails": [settings.email],
            }));
        root = root.block(r#"module "gcp_budget""#, budget);
    }
    let outputs = [
        ("name_servers", "Name servers of the zone."),
        (
            "permissions_boundary",
            "ARN of the policy that limits the environment's IAM roles.",
        ),
        ("ci_roles", "ARNs of the roles of CI."),
    ];
    for (name, description) in outputs
        .into_iter()
        .filter(|(name, _)| is_on_aws || *name == "name_servers")
    {
        root = root.output(name, description, &format!("module.account.{name}"));
    }
    root
}

fn state_regions(environment: &Environment) -> BTreeSet<&str> {
    let listed = environment.settings().state_regions.iter();
    environment
        .regions()
        .iter()
        .filter_map(|region| environment.home_region(region))
        .chain(listed.map(String::as_str))
        .collect()
}

fn on_google(environment: &Environment) -> Body {
    let settings = environment.settings();
    let regions = environment.regions().iter().map(|region| &region.name);
    let backup_regions: Vec<&String> = regions.filter(|_| environment.has_backups()).collect();
    providers::module(&settings.release, MODULES, "gcp-account").values(&json!({
        "environment": environment.name(),
        "project": settings.gcp_project,
        "project_number": settings.gcp_project_number,
        "state_regions": state_regions(environment),
        "backup_regions": backup_regions,
        "zone": settings.domain,
        "delegations": settings.delegations,
        "incident_email": settings.email,
    }))
}

fn on_aws(environment: &Environment) -> Body {
    let settings = environment.settings();
    let drill_regions: Vec<&String> = environment
        .regions()
        .iter()
        .filter(|region| region.drill)
        .map(|region| &region.name)
        .collect();
    let budget = settings.costs.as_ref().map(|costs| {
        json!({
            "monthly_limit": monthly_limit(environment, ProviderType::Aws),
            "emails": [settings.email],
            "urgent_emails": costs.urgent_emails,
        })
    });
    providers::module(&settings.release, MODULES, "account").values(&json!({
        "environment": environment.name(),
        "shared_account": settings.shared_account,
        "state_regions": state_regions(environment),
        "drill_regions": drill_regions,
        "bucket_prefix": settings.bucket_prefix(),
        "zone": settings.domain,
        "delegations": settings.delegations,
        "incident_email": settings.email,
        "security_email": settings.security_email,
        "activate_cost_tag": settings.activate_cost_tag,
        "budget": budget,
        "ci": ci(settings),
    }))
}

/// Returns the part of the monthly budget for a cloud's regions, and at least that of one region.
/// The region of a drill does not count.
fn monthly_limit(environment: &Environment, cloud: ProviderType) -> Option<usize> {
    let on_cloud = environment
        .permanent_regions()
        .filter(|region| region.cloud == cloud)
        .count();
    environment.monthly_budget(on_cloud.max(1))
}

fn ci(settings: &Settings) -> Option<Json> {
    let ci = settings.ci.as_ref().filter(|ci| ci.deploy)?;
    let (host, repository) = host_and_repository(settings.git_url.as_ref()?)?;
    Some(json!({
        "provider": ci.provider,
        "host": host,
        "repository": repository,
        "create_oidc_provider": ci.create_oidc_provider,
    }))
}

/// Returns the host and the repository as the OIDC tokens of CI jobs name them.
fn host_and_repository(git_url: &str) -> Option<(&str, &str)> {
    let (authority, path) = git_url.split_once("://")?.1.split_once('/')?;
    let host = match authority.rsplit('@').next()?.split(':').next()? {
        // These hosts only serve SSH on port 443.
        "ssh.github.com" => "github.com",
        "altssh.gitlab.com" => "gitlab.com",
        host => host,
    };
    let path = path.trim_end_matches('/');
    Some((host, path.strip_suffix(".git").unwrap_or(path)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_url_of_a_repository_gives_the_same_trust() {
        for url in [
            "https://github.com/Acme/infra",
            "https://github.com/Acme/infra.git/",
            "ssh://git@github.com/Acme/infra.git",
            "ssh://git@ssh.github.com:443/Acme/infra.git",
        ] {
            assert_eq!(host_and_repository(url), Some(("github.com", "Acme/infra")));
        }
    }
}
