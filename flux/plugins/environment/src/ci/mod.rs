//! Generates the CI jobs of an environment, for GitHub or GitLab: `docs/deploy/ci.md`.
//!
//! Each environment has its own files, so that its upgrade changes nothing of another.

mod template;

use std::collections::BTreeMap;

use clouds::ProviderType;
use semver::Version;

use self::template::Placeholders;
use crate::environment::Environment;
use crate::settings::{Ci, CiProvider, PinnedRelease};

const INSTALLER: &str = include_str!("templates/install.sh.tmpl");
const SIGN_IMAGE: &str = ".github/workflows/sign-image.yaml";
const HOSTED_RUNNER: &str = "ubuntu-24.04";
const CI_TOOLS: &str = include_str!("../../../../../scripts/ci-tools.sh");
const CHECK_RUNNER: &str = include_str!("../../../../../scripts/check-runner.sh");

/// Returns the files by path. There are none without the key `ci`.
pub fn files(environment: &Environment) -> BTreeMap<String, String> {
    let settings = environment.settings();
    let name = environment.name();
    let Some(ci) = &settings.ci else {
        return BTreeMap::new();
    };
    let installer = format!(".{}/scripts/inferadb-{name}.sh", ci.provider.as_str());
    let mut placeholders = Placeholders::default()
        .with("ENVIRONMENT", name)
        .with("TOOL", ci.tool.as_str());
    // Only the jobs that deploy use these placeholders, and those jobs need the home AWS.
    if let Some((account, region)) = settings.account.as_ref().zip(settings.first_state_region()) {
        let prefix = format!("arn:aws:iam::{account}:role/inferadb-{name}-ci");
        placeholders = placeholders
            .with("AWS_REGION", region)
            .with("ROLE_PREFIX", &prefix);
    }
    let placeholders = placeholders
        .with("INSTALLER", &installer)
        .with("COMMIT", include_str!("templates/promote.sh.tmpl"))
        .with(
            "CI_TOOLS",
            CI_TOOLS.trim_start_matches("# shellcheck shell=bash\n"),
        )
        .with("RELEASES", &install_releases(environment));
    let script = placeholders.fill(INSTALLER);
    let mut files = match ci.provider {
        CiProvider::GitHub => github(environment, ci, placeholders),
        CiProvider::GitLab => gitlab(environment, ci, placeholders),
    };
    files.insert(installer, script);
    files
}

/// Returns the pinned releases. The last is the one whose plugin generates the environment.
fn releases(environment: &Environment) -> Vec<&PinnedRelease> {
    let of_regions = environment
        .regions()
        .iter()
        .filter_map(|region| region.release.as_ref());
    let mut releases: Vec<&PinnedRelease> = std::iter::once(&environment.settings().release)
        .chain(of_regions)
        .filter_map(|release| release.pinned())
        .collect();
    releases.sort_by_key(|release| Version::parse(&release.version).ok());
    releases.dedup();
    releases
}

fn install_releases(environment: &Environment) -> String {
    let command = |release: &PinnedRelease| match (&release.downloads, &release.installer_sha256) {
        (Some(url), Some(checksum)) => {
            let url = url.trim_end_matches('/');
            format!(
                "release {} {url}/v{}/install.sh {checksum}",
                release.name(),
                release.version
            )
        }
        _ => format!("release {}", release.name()),
    };
    let mut commands: Vec<String> = releases(environment).into_iter().map(command).collect();
    if environment.settings().release.pinned().is_none() {
        commands
            .push(r#"ln -sf "$(realpath -e ~/.fluxcd/plugins/flux-inferadb)" "$bin""#.to_owned());
    }
    commands.join("\n")
}

/// Returns the runner for pull requests that nobody has reviewed. `None` is a hosted runner, which
/// cannot reach the clusters. The user's own runner is only used if the release has no published
/// programs.
fn offline_runner<'a>(environment: &Environment, ci: &'a Ci) -> Option<&'a str> {
    let is_published = environment.settings().release.pinned().is_some()
        && releases(environment)
            .iter()
            .all(|release| release.downloads.is_some());
    ci.runner.as_deref().filter(|_| !is_published)
}

fn has_drill(environment: &Environment) -> bool {
    environment.regions().iter().any(|region| region.drill)
}

fn has_follower(environment: &Environment) -> bool {
    let mut apps = environment.settings().apps.values();
    apps.any(|app| app.follows.is_some())
}

fn github(
    environment: &Environment,
    ci: &Ci,
    placeholders: Placeholders,
) -> BTreeMap<String, String> {
    let settings = environment.settings();
    let name = environment.name();
    // The label is written as an expression, because actionlint refuses labels that it does not
    // know.
    let runs_on = |runner: Option<&str>| match runner {
        Some(label) => format!("${{{{ '{label}' }}}}"),
        None => HOSTED_RUNNER.to_owned(),
    };
    let mut login = include_str!("templates/github-aws.yaml.tmpl").to_owned();
    if settings.gcp_project.is_some() {
        login += include_str!("templates/github-gcp.yaml.tmpl");
    }
    if settings.has_subnet_routers() {
        login += include_str!("templates/github-tailscale.yaml.tmpl");
    }
    let secrets = if environment.uses_cloud(ProviderType::DigitalOcean) {
        include_str!("templates/github-digitalocean.yaml.tmpl")
    } else {
        ""
    };
    let mut workflow = vec![include_str!("templates/github.yaml.tmpl")];
    let mut triggers = "";
    // A plan on DigitalOcean needs the provider's key for Spaces, which can write all buckets.
    if ci.deploy && !environment.uses_cloud(ProviderType::DigitalOcean) {
        workflow.push(include_str!("templates/github-plan.yaml.tmpl"));
    }
    if ci.deploy {
        workflow.push(include_str!("templates/github-deploy.yaml.tmpl"));
        triggers = include_str!("templates/github-triggers.yaml.tmpl");
    }
    let placeholders = placeholders
        .with("TRIGGERS", triggers)
        .with("RUNNER", &runs_on(ci.runner.as_deref()))
        .with("OFFLINE_RUNNER", &runs_on(offline_runner(environment, ci)))
        .with(
            "CHECK_RUNNER",
            CHECK_RUNNER.trim_start_matches("#!/usr/bin/env bash\n"),
        )
        .with(
            "PROTECTION",
            include_str!("templates/github-protection.yaml.tmpl"),
        )
        .with("LOGIN", &login)
        .with("SECRETS", secrets);

    let mut files = BTreeMap::from([(
        format!(".github/workflows/inferadb-{name}.yaml"),
        placeholders.fill(&workflow.join("\n")),
    )]);
    if ci.deploy && has_drill(environment) {
        files.insert(
            format!(".github/workflows/drill-{name}.yaml"),
            placeholders.fill(include_str!("templates/github-drill.yaml.tmpl")),
        );
    }
    if ci.deploy && has_follower(environment) {
        files.insert(
            format!(".github/workflows/promote-{name}.yaml"),
            placeholders.fill(include_str!("templates/github-promote.yaml.tmpl")),
        );
    }
    // A repository with a local release already has this workflow.
    let signs = settings
        .image_signer
        .as_ref()
        .is_some_and(|signer| signer.contains(SIGN_IMAGE));
    if signs && settings.release.pinned().is_some() {
        let workflow = include_str!("../../../../../.github/workflows/sign-image.yaml");
        files.insert(SIGN_IMAGE.to_owned(), workflow.to_owned());
    }
    files
}

fn gitlab(
    environment: &Environment,
    ci: &Ci,
    placeholders: Placeholders,
) -> BTreeMap<String, String> {
    let tags = |runner: Option<&str>| runner.map_or_default(|tag| format!("tags: [\"{tag}\"]"));
    let placeholders = placeholders
        .with("TAGS", &tags(ci.runner.as_deref()))
        .with("OFFLINE_TAGS", &tags(offline_runner(environment, ci)));
    let mut jobs = vec![include_str!("templates/gitlab.yaml.tmpl")];
    if ci.deploy {
        jobs.push(include_str!("templates/gitlab-deploy.yaml.tmpl"));
    }
    if ci.deploy && has_drill(environment) {
        jobs.push(include_str!("templates/gitlab-drill.yaml.tmpl"));
    }
    if ci.deploy && has_follower(environment) {
        jobs.push(include_str!("templates/gitlab-promote.yaml.tmpl"));
    }
    BTreeMap::from([
        (
            ".gitlab-ci.yml".to_owned(),
            include_str!("templates/gitlab-root.yaml.tmpl").to_owned(),
        ),
        (
            format!(".gitlab/ci/inferadb-{}.yaml", environment.name()),
            placeholders.fill(&jobs.join("\n")),
        ),
    ])
}
