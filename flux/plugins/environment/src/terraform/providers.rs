//! The providers of a root, and the sources of its modules.

use clouds::ProviderType;
use serde_json::{Value as Json, json};

use super::registries;
use crate::environment::Environment;
use crate::hcl::Body;
use crate::settings::{Region, Release};

const ADDRESS: &str = include_str!("../../../../../provider/package/address").trim_ascii();
/// Only an exact constraint selects a pre-release. `scripts/set-release.sh` gives the modules the
/// same constraint.
const LOCAL_VERSIONS: &str = if env!("CARGO_PKG_VERSION_PRE").is_empty() {
    concat!(
        "~> ",
        env!("CARGO_PKG_VERSION_MAJOR"),
        ".",
        env!("CARGO_PKG_VERSION_MINOR")
    )
} else {
    env!("CARGO_PKG_VERSION")
};

/// TFLint looks for `required_providers` in no override file.
pub(super) const FOR_TFLINT: &str = "# tflint-ignore: terraform_required_providers";

/// An entry of `required_providers`, and its block.
pub(super) struct Provider {
    name: &'static str,
    requirement: Json,
    configuration: Body,
}

/// The files of a root, without its backend.
pub(super) struct Root {
    pub(super) main: Body,
    /// The block `required_providers`.
    pub(super) providers: Body,
}

/// Returns a root with these providers, and the further content of its main file.
pub(super) fn root(providers: Vec<Provider>, content: Body) -> Root {
    let required: Json = providers
        .iter()
        .map(|provider| (provider.name, provider.requirement.clone()))
        .collect();
    let required = Body::new().block("required_providers", Body::of(&required));
    let terraform = Body::of(&json!({ "required_version": ">= 1.11" }));
    let mut main = Body::new().block("terraform", terraform);
    for provider in providers {
        let header = format!("{FOR_TFLINT}\nprovider \"{}\"", provider.name);
        main = main.block(&header, provider.configuration);
    }
    Root {
        main: main.gap().append(content),
        providers: Body::new().block("terraform", required),
    }
}

/// Starts the call of a module in a root. `modules` leads from there to a local release's modules.
pub(super) fn module(release: &Release, modules: &str, name: &str) -> Body {
    // By commit, because a tag can move. Terraform cannot read OCI artifacts.
    let source = match release {
        Release::Local => format!("{modules}/{name}"),
        Release::Pinned(pin) => {
            let url = pin.git.trim_end_matches('/');
            format!("git::{url}//terraform/modules/{name}?ref={}", pin.commit)
        }
    };
    Body::of(&json!({ "source": source })).gap()
}

pub(super) fn inferadb(environment: &Environment, region: &Region) -> Provider {
    let settings = environment.settings();
    let version = match environment.release(region) {
        Release::Local => LOCAL_VERSIONS,
        Release::Pinned(pin) => &pin.version,
    };
    let base = Body::of(&json!({ "environment": environment.name() }));
    let in_accounts = |second: Option<&String>| {
        let accounts: Vec<&String> = settings.account.iter().chain(second).collect();
        json!({ "allowed_account_ids": accounts, "default_tags": { "project": "inferadb" } })
    };
    let mut configuration = match region.cloud {
        ProviderType::Aws => base.values(&in_accounts(None)),
        ProviderType::DigitalOcean => {
            base.values(&in_accounts(settings.digitalocean_team.as_ref()))
        }
        ProviderType::Gcp => base
            .values(&in_accounts(settings.gcp_project.as_ref()))
            .block("gcp", Body::of(&json!({ "project": settings.gcp_project }))),
        ProviderType::Docker | ProviderType::Metal => {
            let docker = registries::docker_settings(settings, region);
            base.block("docker", Body::of(&docker))
        }
    };
    if settings.account.is_some() && !settings.lost_regions.is_empty() {
        let aws = json!({ "lost_regions": settings.lost_regions });
        configuration = configuration.block("aws", Body::of(&aws));
    }
    Provider {
        name: "inferadb",
        requirement: json!({ "source": ADDRESS, "version": version }),
        configuration,
    }
}

pub(super) fn aws(environment: &Environment, aws_region: &str) -> Provider {
    // The budget filters by the second tag.
    let tags = json!({ "project": "inferadb", "inferadb.com/environment": environment.name() });
    let configuration = Body::of(&json!({
        "region": aws_region,
        "allowed_account_ids": [environment.settings().account],
    }));
    Provider {
        name: "aws",
        requirement: json!({ "source": "hashicorp/aws", "version": "~> 6.40" }),
        configuration: configuration.block("default_tags", Body::of(&json!({ "tags": tags }))),
    }
}

pub(super) fn google(environment: &Environment) -> Provider {
    let settings = environment.settings();
    // The API for budgets refuses the credentials of a user without a project for its quota.
    let configuration = Body::of(&json!({
        "project": settings.gcp_project,
        "default_labels": { "project": "inferadb", "environment": environment.name() },
        "billing_project": settings.gcp_project,
        "user_project_override": settings.gcp_billing_account.is_some(),
    }));
    Provider {
        name: "google",
        requirement: json!({ "source": "hashicorp/google", "version": "~> 7.33" }),
        configuration,
    }
}
