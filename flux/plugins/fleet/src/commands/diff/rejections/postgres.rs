//! Predicts the admission policy `postgres-archive`, in `flux/optional/postgres/controllers`.

use crate::commands::diff::side::Side;
use crate::kubernetes::object::Object;
use crate::kubernetes::postgres::Archive;

/// Says why a database may not start a new history in the archive of its old one.
pub(super) fn find_reused_archive(
    after: &Side<'_>,
    old: &Object,
    new: &Object,
) -> Option<&'static str> {
    let is_policy = |object: &Object| {
        object.kind() == "ValidatingAdmissionPolicy" && object.name() == "postgres-archive"
    };
    if !new.is("postgresql.cnpg.io", "Cluster")
        || Archive::written_by(old)? != Archive::written_by(new)?
        || !after
            .objects
            .values()
            .any(|applied| is_policy(applied.object))
    {
        return None;
    }
    let [before, after] = [old, new].map(|cluster| &cluster.0["spec"]["bootstrap"]["recovery"]);
    let differs = |field: &str| before[field] != after[field];
    if major_version(old)
        .zip(major_version(new))
        .is_some_and(|(old, new)| old != new)
    {
        Some("another major version needs a new serverName in spec.plugins")
    } else if after.is_object() && (differs("source") || differs("recoveryTarget")) {
        Some("another restore needs a new serverName in spec.plugins")
    } else {
        None
    }
}

fn major_version(cluster: &Object) -> Option<u64> {
    let spec = &cluster.0["spec"];
    spec["imageCatalogRef"]["major"].as_u64().or_else(|| {
        let name = spec["imageName"].as_str()?.split('@').next()?;
        let (_, tag) = name.rsplit('/').next()?.split_once(':')?;
        let mut numbers = tag.split(|character: char| !character.is_ascii_digit());
        numbers.next()?.parse().ok()
    })
}
