//! Rule `helm-repository`. Helm's CLI tells a registry from an index by the URL, but
//! source-controller goes by `spec.type`.

use inferadb_go_compat::field_path::parse_path;

use super::{Checker, Subject, Violation};
use crate::kubernetes::object::FLUX_SOURCE_GROUP;

pub(super) fn find_wrong_types<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let report = |subject: Subject<'c>| {
        let spec = &subject.object.0["spec"];
        let (scheme, _) = spec["url"].as_str()?.split_once("://")?;
        let message = match (scheme == "oci", spec["type"] == "oci") {
            (true, false) => "Flux cannot fetch an index from an `oci://` URL. Set `type: oci`.",
            (false, true) => {
                "`type: oci` needs an `oci://` URL. Change the URL, or remove `type` for an index."
            }
            _ => return None,
        };
        Some(checker.violation(subject, &parse_path("spec.url"), message.to_owned()))
    };
    let subjects = checker.subjects();
    subjects
        .filter(|subject| subject.object.is(FLUX_SOURCE_GROUP, "HelmRepository"))
        .filter_map(report)
        .collect()
}
