//! Completes a cluster with what the repository only suggests. Each guess builds the cluster again,
//! and gives one warning that names it.

mod encrypted_config;
mod own_source;

use std::borrow::Cow;
use std::sync::atomic::Ordering;
use std::sync::{LazyLock, OnceLock};

use inferadb_go_compat::envsubst::EnvsubstError;
use regex::Regex;

use super::flux_version::{FluxVersion, NEWEST};
use super::{Applier, Cluster, Input};
use crate::clusters::manifests;
use crate::error::Error;
use crate::kubernetes::object::Object;
use crate::render::variables::{self, ExternalValues, MissingReferences};
use crate::repository::tree::Tree;

/// Each guess can reveal Kustomizations that need another one.
const MAX_GUESSES: usize = 8;

/// Guesses for all clusters of a revision.
pub(super) struct Guesser<'g> {
    input: &'g Input<'g>,
    /// The minor version of Flux that a file names, and that file.
    mentioned_flux: OnceLock<Option<(u32, String)>>,
}

struct Guess {
    assumption: Assumption,
    message: String,
}

enum Assumption {
    /// A source that has the URL of this repository exists.
    OwnSource(String, Object),
    /// A ConfigMap or Secret exists.
    Config(Object),
    /// Every Kustomization gets the variables of `--set` and `--vars`.
    CommonVariables,
}

impl<'g> Guesser<'g> {
    pub(super) fn new(input: &'g Input<'g>) -> Self {
        Guesser {
            input,
            mentioned_flux: OnceLock::new(),
        }
    }

    /// `external` is what the cluster was built with.
    pub(super) fn complete(
        &self,
        mut cluster: Cluster,
        external: &ExternalValues,
        rebuild: impl Fn(&ExternalValues, FluxVersion) -> Cluster,
    ) -> Cluster {
        let mut external = Cow::Borrowed(external);
        let given = external.objects.len();
        let mut messages = Vec::new();
        for _ in 0..MAX_GUESSES {
            let guess = own_source::guess(&cluster, self.input)
                .or_else(|| encrypted_config::guess(&cluster, self.input.tree))
                .or_else(|| guess_common_variables(&cluster, &external));
            let Some(Guess {
                assumption,
                message,
            }) = guess
            else {
                break;
            };
            assumption.add_to(external.to_mut());
            messages.push(message);
            cluster = rebuild(&external, FluxVersion::default());
        }
        if !cluster.flux.is_known() {
            let (flux, message) = self.guess_flux(&cluster);
            messages.extend(message);
            let flux = cluster.flux.or(flux);
            if !flux.behaves_like(cluster.flux) {
                cluster = rebuild(&external, flux);
            }
            cluster.flux = flux;
        }
        cluster.guesses = messages;
        cluster.guessed_objects = external.objects.iter().skip(given).cloned().collect();
        cluster
    }

    /// For a cluster that does not install Flux itself.
    fn guess_flux(&self, cluster: &Cluster) -> (FluxVersion, Option<String>) {
        const ADVICE: &str =
            "To set the version, add `flux: \"2.MINOR\"` to `.flux-inferadb.yaml`.";
        if let Some(minor) = self.input.flux_versions.of(&cluster.name) {
            return (FluxVersion::of_minor(minor), None);
        }
        let mentioned = self
            .mentioned_flux
            .get_or_init(|| mentioned_flux(self.input.tree));
        if let Some((minor, file)) = mentioned.as_ref().filter(|(minor, _)| *minor < NEWEST) {
            let message = format!(
                "the version of Flux is unknown. Flux 2.{minor} is assumed instead of 2.{NEWEST}, \
                 because `{file}` installs it. {ADVICE}"
            );
            return (FluxVersion::of_minor(*minor), Some(message));
        }
        let matters = cluster.flux.is_strictness_assumed()
            && cluster
                .appliers()
                .any(|one| missing_variable(one).is_some());
        let message = format!(
            "the version of Flux is unknown, so Flux 2.{NEWEST} is assumed. In older versions, a \
             variable without a value becomes empty. {ADVICE}"
        );
        (FluxVersion::default(), matters.then_some(message))
    }
}

impl Assumption {
    fn add_to(self, external: &mut ExternalValues) {
        match self {
            Assumption::OwnSource(name, object) => {
                external.own_sources.push(name);
                external.objects.push(object);
            }
            Assumption::Config(object) => external.objects.push(object),
            Assumption::CommonVariables => {
                external.is_used.store(true, Ordering::Relaxed);
                external.common_variables.append(&mut external.variables);
            }
        }
    }
}

/// Given variables stand for missing objects in `substituteFrom`. If none is missing, and a
/// Kustomization needs one of them, something else must provide them.
fn guess_common_variables(cluster: &Cluster, external: &ExternalValues) -> Option<Guess> {
    let is_given = |name: &&str| external.variables.iter().any(|(given, _)| given == name);
    let name = cluster
        .appliers()
        .filter_map(missing_variable)
        .find(is_given)?;
    let has_all_objects = cluster.appliers().all(|applier| {
        let namespace = applier.object.namespace();
        variables::missing_references(applier.spec(), namespace, &cluster.config)
            == MissingReferences::None
    });
    has_all_objects.then(|| Guess {
        assumption: Assumption::CommonVariables,
        message: format!(
            "`{name}` stands for no object in `substituteFrom`, so a webhook is assumed to give \
             your variables to every Kustomization. To state that, move them to `substitute` in \
             `.flux-inferadb.yaml`."
        ),
    })
}

/// Returns the variable for lack of which a build fails.
fn missing_variable(applier: &Applier) -> Option<&str> {
    match &applier.outcome {
        Err(Error::Envsubst {
            source: EnvsubstError::Missing(name),
            ..
        }) => Some(name),
        _ => None,
    }
}

/// Returns the newest minor version whose manifests a file of the repository has or downloads. The
/// clusters of a fleet usually run the same one.
fn mentioned_flux(tree: &Tree) -> Option<(u32, String)> {
    const COMPONENTS: &str = "/gotk-components.yaml";
    static URL: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(r"fluxcd/flux2[/.?]\S*(?:ref=|download/)v2\.([0-9]+)").ok());
    let files = manifests::read(tree, |path, text| {
        !path.ends_with(COMPONENTS) && text.contains("fluxcd/flux2")
    });
    let minor = |file: manifests::File| {
        // Unlike the text, the objects have no comments.
        let text: String = file
            .nodes
            .iter()
            .map(|node| format!("{:#}", node.to_json()))
            .collect();
        let minor = URL
            .as_ref()?
            .captures(&text)?
            .get(1)?
            .as_str()
            .parse()
            .ok()?;
        Some((minor, file.path))
    };
    let bootstrapped = tree.configuration_files(|path| path.ends_with(COMPONENTS));
    let bootstrapped = bootstrapped.into_iter().filter_map(|path| {
        let flux = FluxVersion::of_file(&tree.text(path).ok()?);
        flux.is_known().then(|| (flux.minor(), path.to_owned()))
    });
    (files.into_iter().filter_map(minor))
        .chain(bootstrapped)
        .max()
}
