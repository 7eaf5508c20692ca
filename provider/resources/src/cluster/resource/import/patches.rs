//! Finds `config_patches`: the difference between the existing machine configs and those that the
//! attributes generate, without what can be secret.

use std::collections::BTreeMap;

use talos::config::MachineConfig;
use talos::patch::{apply_all, diff};
use talos::secrets::SecretsBundle;
use talos::version::TalosVersion;
use tf_provider::{Diagnostic, Diagnostics, ReadContext, Value};

use crate::cluster::model::patch_blocks::Block;
use crate::cluster::spec::patches::{has_write_only, write_only_entries};
use crate::provider_data::ProviderData;

/// A node that represents its pool.
pub(super) struct Sample<'a> {
    /// Name of the worker pool. Empty for the control plane.
    pub(super) pool: &'a str,
    pub(super) node: &'a str,
    /// The config from the attributes.
    pub(super) generated: MachineConfig,
    pub(super) existing: &'a MachineConfig,
    /// Whether the existing config comes from the node, not from its user data.
    pub(super) is_live: bool,
}

type List = Value<Vec<Value<String>>>;

/// The `config_patches` attributes. They are never null, so that plans can keep them if the
/// configuration means the same.
pub(super) struct Patches {
    pub(super) cluster: List,
    /// Patches by pool. Those of the control plane have an empty name.
    pub(super) pools: BTreeMap<String, List>,
    /// The entries of `unstored_patches`.
    pub(super) unstored: Vec<String>,
}

/// Returns an empty list of patches.
pub(super) fn none() -> List {
    Value::Known(Vec::new())
}

/// Returns whether a node has this config. User data can lack the inline manifests.
pub(super) fn is_same_config(
    existing: &MachineConfig,
    config: &MachineConfig,
    is_live: bool,
    version: &TalosVersion,
) -> bool {
    existing.is_equivalent(config, version)
        || !is_live && existing.is_equivalent(&config.without_inline_manifests(), version)
}

/// Returns the patches that a state and a generated configuration may have.
pub(super) fn find(
    cx: &ReadContext<ProviderData>,
    samples: &[Sample<'_>],
    version: &TalosVersion,
    bundle: &SecretsBundle,
) -> Result<Patches, Diagnostics> {
    // Any difference can come from a write-only patch.
    let public_part = |sample: &Sample<'_>| {
        if has_write_only(sample.existing.to_yaml()) {
            sample.generated.clone()
        } else {
            sample
                .existing
                .without_secret_changes(&sample.generated, version)
        }
    };
    let configs: Vec<MachineConfig> = samples.iter().map(public_part).collect();
    let public: Vec<Sample<'_>> = samples
        .iter()
        .zip(&configs)
        .map(|(sample, existing)| Sample {
            existing,
            generated: sample.generated.clone(),
            ..*sample
        })
        .collect();
    Ok(Patches {
        unstored: unstored(samples, &configs, version),
        ..distribute(cx, &public, version, bundle)?
    })
}

/// Returns the entries of `unstored_patches`. `public` has each sample's config without secrets.
///
/// What is left out of all samples gets an entry for the cluster. Anything else gets one for the
/// block of its sample.
fn unstored(
    samples: &[Sample<'_>],
    public: &[MachineConfig],
    version: &TalosVersion,
) -> Vec<String> {
    let mut entries = Vec::new();
    let mut left_out = Vec::new();
    for (sample, public) in samples.iter().zip(public) {
        if has_write_only(sample.existing.to_yaml()) {
            entries.extend(write_only_entries(
                sample.existing.to_yaml(),
                sample.pool,
                None,
            ));
        } else if !sample.existing.is_equivalent(public, version) {
            left_out.push((sample.pool, diff(public, sample.existing, version).ok()));
        }
    }
    let shared = left_out
        .iter()
        .filter_map(|(_, patches)| patches.as_ref())
        .min_by_key(|patches| patches.iter().map(|text| text.len()).sum::<usize>())
        .filter(|_| left_out.len() == samples.len());
    entries.extend(left_out.iter().map(|(pool, patches)| {
        if shared.is_some() && patches.as_ref() == shared {
            Block::Cluster.left_out()
        } else {
            Block::of_pool(pool).left_out()
        }
    }));
    entries
}

/// Returns patches for the whole cluster if the same ones fit all samples. Otherwise, each pool
/// gets its own.
fn distribute(
    cx: &ReadContext<ProviderData>,
    samples: &[Sample<'_>],
    version: &TalosVersion,
    bundle: &SecretsBundle,
) -> Result<Patches, Diagnostics> {
    let mut lists: Vec<(&Sample<'_>, Vec<String>)> = Vec::new();
    for sample in samples {
        let Ok(patches) = diff(&sample.generated, sample.existing, version) else {
            cx.warn(no_patch(sample));
            continue;
        };
        if patches.iter().any(|text| bundle.appears_in(text)) {
            return Err(contains_secrets(sample));
        }
        lists.push((
            sample,
            patches.iter().map(|text| text.to_string()).collect(),
        ));
    }
    // Try the longest patches first, because they can fit the other samples too.
    let mut candidates: Vec<&Vec<String>> = lists.iter().map(|(_, patches)| patches).collect();
    candidates
        .sort_by_key(|patches| std::cmp::Reverse(patches.iter().map(String::len).sum::<usize>()));
    let fits_all = |patches: &&Vec<String>| {
        lists.len() == samples.len() && samples.iter().all(|sample| fits(sample, patches, version))
    };
    if let Some(patches) = candidates.into_iter().find(fits_all) {
        return Ok(Patches {
            cluster: list(patches),
            pools: BTreeMap::new(),
            unstored: Vec::new(),
        });
    }
    let pools = lists
        .iter()
        .map(|(sample, patches)| (sample.pool.to_owned(), list(patches)))
        .collect();
    Ok(Patches {
        cluster: none(),
        pools,
        unstored: Vec::new(),
    })
}

/// Returns whether the patches turn the generated config into the existing one.
fn fits(sample: &Sample<'_>, patches: &[String], version: &TalosVersion) -> bool {
    let patched = apply_all(&sample.generated, patches, version);
    patched.is_some_and(|config| is_same_config(sample.existing, &config, sample.is_live, version))
}

fn list(patches: &[String]) -> List {
    Value::Known(patches.iter().map(|text| text.as_str().into()).collect())
}

fn no_patch(sample: &Sample<'_>) -> Diagnostic {
    Diagnostic::warning(format!(
        "Cannot import the patches of node `{}`",
        sample.node
    ))
    .detail(
        "Its machine config has settings that `config_patches` cannot express. The next apply \
         replaces them with those of your Terraform configuration. Check `config_patches` before \
         that.",
    )
}

fn contains_secrets(sample: &Sample<'_>) -> Diagnostics {
    Diagnostic::error(format!(
        "The machine config of node `{}` contains copies of the cluster's secrets",
        sample.node
    ))
    .detail(
        "A CA key or a token also appears in a field that is not meant for it. The import \
         would copy it into `config_patches`, which plans show. Remove it from that field \
         with `talosctl edit machineconfig`, and import again.",
    )
    .into()
}
