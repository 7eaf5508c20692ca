//! `doctor`: checks that the other commands can work, and prints a fix for each problem.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use inferadb_terminal::Status;
use inferadb_terminal::output::{escape_line, print};
use inferadb_terminal::process::confinement::Confinement;
use inferadb_terminal::process::{find_on_path, path_from_env};

use super::fleet_builder::{FleetBuilder, find_repository};
use crate::analysis::unreached::{self, Unreached};
use crate::builder::{Cluster, namespaced_name};
use crate::cli::{DoctorArgs, RenderArgs};
use crate::clusters::{self, Definition, UnbuiltCluster};
use crate::error::Result;
use crate::helm::{self, Helm};
use crate::render::kustomization::{Kustomize, VERSION};
use crate::repository::tree::Tree;
use crate::runtime::cache::Cache;
use crate::runtime::tool::Tool;
use crate::schemas::{Locations, Pin, SchemaFolder, Settings, pins_of};

/// Checks what else a repository needs.
pub type ExtraChecks = fn(&Path) -> Vec<ExtraCheck>;

/// The result of one such check, as a text that includes the next step.
#[derive(Debug)]
pub enum ExtraCheck {
    /// It can be used.
    Found(String),
    /// Some commands work without it.
    Warning(String),
    /// It makes `doctor` fail.
    Problem(String),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Ok,
    /// The commands work, but with limitations.
    Warning,
    Missing,
}

struct Check {
    state: State,
    description: String,
    /// A command, or an instruction.
    fix: String,
}

fn ok(description: impl Into<String>) -> Check {
    Check {
        state: State::Ok,
        description: description.into(),
        fix: String::new(),
    }
}

fn warn(description: impl Into<String>, fix: impl Into<String>) -> Check {
    Check {
        state: State::Warning,
        description: description.into(),
        fix: fix.into(),
    }
}

fn missing(description: impl Into<String>, fix: impl Into<String>) -> Check {
    Check {
        state: State::Missing,
        description: description.into(),
        fix: fix.into(),
    }
}

pub(super) fn run(args: &DoctorArgs, extra_checks: ExtraChecks) -> Result<Status> {
    let args = &args.render;
    let repository = find_repository(&args.repository)?;
    let mut checks = vec![
        check_git(),
        check_kustomize(args),
        check_helm(),
        check_flux(),
        check_plugin(),
    ];
    checks.extend(extra_checks(&repository).into_iter().map(|it| match it {
        ExtraCheck::Found(text) => ok(text),
        ExtraCheck::Warning(text) => warn(text, ""),
        ExtraCheck::Problem(text) => missing(text, ""),
    }));
    checks.extend(check_clusters(args, &repository));
    let fleet = build(args, &repository);
    if let Ok((tree, clusters)) = &fleet {
        checks.extend(check_coverage(args, tree, clusters));
    }
    checks.push(check_schemas(&repository, fleet));
    let mut out = String::new();
    for check in &checks {
        let state = match check.state {
            State::Ok => "ok:",
            State::Warning => "warning:",
            State::Missing => "problem:",
        };
        let _ = writeln!(out, "{state:<9} {}", check.description);
        if !check.fix.is_empty() {
            let _ = writeln!(out, "          {}", check.fix);
        }
    }
    print(&out);
    Ok(
        if checks.iter().any(|check| check.state == State::Missing) {
            Status::Findings
        } else {
            Status::Success
        },
    )
}

fn check_git() -> Check {
    match find_on_path("git") {
        Some(path) => ok(format!("git ({})", path.display())),
        None => missing(
            "git is not installed",
            "apt-get install git, or brew install git",
        ),
    }
}

fn check_kustomize(args: &RenderArgs) -> Check {
    let fix = format!("go install sigs.k8s.io/kustomize/kustomize/v5@{VERSION}");
    match Kustomize::find(args.kustomize.as_deref(), &Cache::disabled()) {
        Ok(kustomize) => match kustomize.warning() {
            None => check_confinement(&format!("kustomize {}", kustomize.version), &kustomize.tool),
            Some(warning) => warn(warning, fix),
        },
        // `KUSTOMIZE` takes precedence, so another kustomize would not help.
        Err(error) if args.kustomize.is_none() && path_from_env("KUSTOMIZE").is_some() => missing(
            format!("$KUSTOMIZE does not work: {error}"),
            "unset KUSTOMIZE, or set it to a working kustomize",
        ),
        Err(error) if args.kustomize.is_none() && find_on_path("kustomize").is_some() => missing(
            error.to_string(),
            "set KUSTOMIZE to the program itself, instead of a shim or wrapper",
        ),
        Err(error) => missing(error.to_string(), fix),
    }
}

fn check_confinement(name: &str, tool: &Tool) -> Check {
    let path = tool.path.display();
    match tool.confinement {
        Confinement::Landlock => ok(format!("{name} ({path}), confined by Landlock")),
        Confinement::None => ok(format!(
            "{name} ({path}), not confined: it only gets references that the plugin can resolve"
        )),
    }
}

fn check_helm() -> Check {
    let fix = format!("go install helm.sh/helm/v4/cmd/helm@{}", helm::VERSION);
    match Helm::find(None, &Cache::disabled()) {
        Ok(Some(helm)) => match helm.warning() {
            None => check_confinement(&format!("helm {}", helm.version), &helm.tool),
            Some(warning) => warn(warning, fix),
        },
        Err(error) => warn(
            format!("helm does not work, so Helm releases are not rendered: {error}"),
            "set HELM to the program itself, instead of a shim or wrapper",
        ),
        Ok(None) => warn(
            "helm is not installed, so Helm releases are not rendered",
            fix,
        ),
    }
}

fn check_flux() -> Check {
    match find_on_path("flux") {
        Some(path) => ok(format!("Flux CLI ({})", path.display())),
        None => warn(
            "the Flux CLI is not installed. Use `flux-inferadb` instead of `flux inferadb`.",
            "https://fluxcd.io/flux/installation/#install-the-flux-cli",
        ),
    }
}

fn check_plugin() -> Check {
    let folder = std::env::var_os("FLUXCD_PLUGINS").map(PathBuf::from);
    let Some(folder) =
        folder.or_else(|| Some(PathBuf::from(std::env::var_os("HOME")?).join(".fluxcd/plugins")))
    else {
        return warn(
            "the Flux CLI has no plugin folder",
            "set FLUXCD_PLUGINS to a folder",
        );
    };
    if folder.join("flux-inferadb").is_file() {
        return ok(format!("plugin of the Flux CLI ({})", folder.display()));
    }
    let program = std::env::current_exe().map_or_else(
        |_| "flux-inferadb".to_owned(),
        |program| program.display().to_string(),
    );
    let folder = folder.display();
    warn(
        "the plugin is not installed in the Flux CLI",
        format!("mkdir -p {folder} && cp {program} {folder}/flux-inferadb"),
    )
}

fn check_clusters(args: &RenderArgs, repository: &Path) -> Vec<Check> {
    let tree = match Tree::from_folder(repository) {
        Ok(tree) => tree,
        Err(error) => {
            return vec![missing(
                error.to_string(),
                "set another repository with `--repo`",
            )];
        }
    };
    let chosen = &args.repository.cluster_folders;
    let clusters = clusters::find(&tree, chosen);
    if clusters.is_empty() {
        return vec![missing(
            "there are no clusters",
            clusters::none_found(&tree, chosen).to_string(),
        )];
    }
    let check = |cluster: &UnbuiltCluster| match (cluster.error(), &cluster.definition) {
        (Some(error), _) => missing(
            format!("cluster {} cannot be built", cluster.name),
            error.to_string(),
        ),
        (None, Definition::Assumed { .. }) => warn(
            format!(
                "cluster {} has no sync configuration, so the plugin assumes that Flux syncs `{}`",
                cluster.name, cluster.folder
            ),
            "add a FluxInstance with `spec.sync`, or the Kustomization that syncs the folder",
        ),
        (None, _) => ok(format!(
            "cluster {} ({}:{})",
            cluster.name, cluster.location.file, cluster.location.line
        )),
    };
    clusters.iter().map(check).collect()
}

fn build(args: &RenderArgs, repository: &Path) -> Result<(Tree, Vec<Cluster>)> {
    let tree = super::working_tree::read(repository, None)?;
    let clusters = FleetBuilder::new(args)?.build(&tree, &[], None)?;
    Ok((tree, clusters))
}

/// Names the Kustomizations that the other commands do not see.
fn check_coverage(args: &RenderArgs, tree: &Tree, clusters: &[Cluster]) -> Vec<Check> {
    let chosen = &args.repository.cluster_folders;
    let who = if chosen.is_empty() {
        "no cluster"
    } else {
        "no cluster in `--clusters`"
    };
    let check = |one: &Unreached| {
        let name = namespaced_name(&one.object);
        let location = &one.location;
        let files = one.files(tree).len();
        let description = format!(
            "{who} includes Kustomization {name} ({}:{}), so up to {files} files are not checked",
            location.file, location.line
        );
        warn(escape_line(&description), unreached::ADVICE)
    };
    unreached::find(tree, clusters).iter().map(check).collect()
}

fn check_schemas(repository: &Path, fleet: Result<(Tree, Vec<Cluster>)>) -> Check {
    let fix = "flux inferadb schemas";
    let has_schemas = |folder: &SchemaFolder| {
        folder.is_downloaded() || folder.locations(None, &BTreeSet::new()) != Locations::default()
    };
    let Some(folder) = SchemaFolder::of_user(repository).filter(has_schemas) else {
        return warn(
            "there are no schemas, so `validate` does not check fields of objects, and fails \
             with `--strict`",
            fix,
        );
    };
    if !folder.is_downloaded() {
        return ok(format!(
            "schemas of unknown versions ({})",
            folder.path.display()
        ));
    }
    let missing = || -> Result<BTreeSet<String>> {
        let (tree, clusters) = fleet?;
        let settings = Settings::read(&tree, None)?;
        let pins: Vec<Pin> = clusters
            .iter()
            .flat_map(|cluster| {
                let pins = pins_of(cluster, &settings).into_iter();
                pins.filter(|pin| !folder.serves(cluster, pin))
            })
            .collect();
        Ok(pins.iter().map(Pin::title).collect())
    };
    match missing() {
        Ok(missing) if missing.is_empty() => ok(format!("schemas ({})", folder.path.display())),
        Ok(missing) => warn(
            format!(
                "the schemas of {} are not downloaded",
                Vec::from_iter(missing).join(", ")
            ),
            fix,
        ),
        Err(error) => warn(
            "the versions of the schemas cannot be checked",
            error.to_string(),
        ),
    }
}
