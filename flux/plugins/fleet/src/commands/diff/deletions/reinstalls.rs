//! When helm-controller 1.6 uninstalls a release whose HelmRelease stays.

use crate::analysis::referenced_files::documents;
use crate::builder::Applier;
use crate::commands::diff::side::Side;
use crate::commands::diff::updates::hook_events;
use crate::helm::{self, ChartOrigin, ReleaseId};
use crate::kubernetes::object::Object;
use crate::repository::tree::{join, join_secure};

/// A HelmRelease in its cluster.
type Release<'r> = (&'r Side<'r>, &'r Object);

/// Returns the part of a release's identity that changes, as `ReleaseTargetChanged` does.
pub(super) fn changed_target(old: Release<'_>, new: Release<'_>) -> Option<&'static str> {
    let spec = &new.1.0["spec"];
    if spec["suspend"] == true {
        return None;
    }
    let changed = identity(old.1)
        .into_iter()
        .zip(identity(new.1))
        .find(|(old, new)| old != new);
    changed.map(|((part, _), _)| part).or_else(|| {
        let reinstalls = spec["upgrade"]["chartNameChangeStrategy"] != "InPlaceUpdate";
        (reinstalls && chart_name(old)? != chart_name(new)?).then_some("chart name")
    })
}

/// Whether two HelmReleases manage the same release.
pub(super) fn is_same_release(one: &Applier, other: &Applier) -> bool {
    one.is_release()
        && other.is_release()
        && ReleaseId::of(&one.object) == ReleaseId::of(&other.object)
}

fn identity(release: &Object) -> [(&'static str, String); 3] {
    let id = ReleaseId::of(release);
    [
        ("storage namespace", id.storage_namespace),
        ("target namespace", helm::release_namespace(release)),
        ("name", id.name),
    ]
}

/// Returns the name in `Chart.yaml`. For a chart in another source, it is assumed to be that of its
/// folder or archive.
fn chart_name((side, release): Release<'_>) -> Option<String> {
    let cluster = side.cluster?;
    let (source, path) = match helm::chart_origin(cluster, release)? {
        ChartOrigin::Repository(name) => return Some(name),
        ChartOrigin::Path { source, path, .. } => (source, join_secure(&path)),
    };
    let declared = side
        .revision
        .artifact(cluster, &source)
        .and_then(|artifact| {
            let metadata = match artifact.tree.bytes(&path) {
                Ok(archive) => documents(&helm::unpack(&archive, &path).ok()?, "Chart.yaml"),
                Err(_) => documents(&artifact.tree, &join(&path, "Chart.yaml")?),
            };
            Some(metadata.first()?["name"].as_str()?.to_owned())
        });
    declared.or_else(|| {
        let name = path.rsplit('/').next().filter(|name| !name.is_empty())?;
        let Some(archive) = name.strip_suffix(".tgz") else {
            return Some(name.to_owned());
        };
        let is_version = |rest: &str| {
            rest.trim_start_matches('v')
                .split('.')
                .next()
                .is_some_and(|major| major.parse::<u32>().is_ok())
        };
        let version = archive
            .match_indices('-')
            .map(|(dash, _)| dash)
            .find(|dash| is_version(&archive[dash + 1..]));
        Some(archive[..version.unwrap_or(archive.len())].to_owned())
    })
}

/// Whether a failed upgrade ends in an uninstall.
pub(super) fn uninstalls_after_failure(applier: &Applier) -> bool {
    let upgrade = &applier.spec()["upgrade"];
    let remediation = &upgrade["remediation"];
    let remediates = remediation["retries"].as_i64().unwrap_or(0) != 0
        || remediation["remediateLastFailure"] == true;
    applier.is_release()
        && remediates
        && remediation["strategy"] == "uninstall"
        && upgrade["strategy"]["name"] != "RetryOnFailure"
}

/// Whether an object is a hook that Helm deletes before it creates it for an `install` or
/// `upgrade`.
pub(super) fn is_replaced_hook(object: &Object, action: &str) -> bool {
    hook_events(object).is_some_and(|events| events.contains(action))
        && object.kind() != "CustomResourceDefinition"
        && object
            .annotation("helm.sh/hook-delete-policy")
            .is_none_or(|policy| policy.contains("before-hook-creation"))
}
