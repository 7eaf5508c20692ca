//! Volume claims.

use super::field::Field;
use super::formats::Format;
use super::metadata;

pub(super) fn claim(claim: &Field<'_>) {
    claim_spec(&claim.get("spec"));
}

pub(super) fn claim_spec(spec: &Field<'_>) {
    let modes = spec.get("accessModes");
    let items = modes.require().items();
    for mode in &items {
        mode.require();
    }
    let is_for_one_pod = |mode: &Field<'_>| mode.is("ReadWriteOncePod");
    modes.refuse_if(
        items.iter().any(is_for_one_pod) && !items.iter().all(is_for_one_pod),
        "must not combine `ReadWriteOncePod` with other modes",
    );
    metadata::selector(&spec.get("selector"));
    let size = spec.get("resources.requests.storage");
    size.require().refuse_if(
        size.quantity().is_some_and(|size| size <= 0.0),
        "must be greater than 0",
    );
    spec.get("storageClassName").format(Format::DnsSubdomain);
    spec.get("volumeAttributesClassName")
        .format(Format::DnsSubdomain);
    if let Some(source) = spec.find("dataSourceRef") {
        let group = source.get("apiGroup");
        group.format(Format::DnsSubdomain);
        if !source.get("kind").is("PersistentVolumeClaim") {
            group.require_with(
                &source.get("kind"),
                "unless `kind` is `PersistentVolumeClaim`",
            );
        }
    }
}
