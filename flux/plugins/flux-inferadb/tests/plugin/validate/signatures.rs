//! A signature policy that looks at nothing says so.

use super::manifests::{STRICT, fleet, manifest, report};

#[test]
#[ignore = "needs kustomize"]
fn reports_a_policy_that_matches_no_image() {
    let pod = manifest(
        "v1",
        "Pod",
        "a",
        "containers: [{name: a, image: 'ghcr.io/acme/team/engine:v1'}]",
    );
    for (references, findings, not_checked) in [
        ("{glob: 'ghcr.io/inferadb/*'}", 1, 0),
        ("{glob: 'ghcr.io/acme/team/engine'}", 1, 0),
        ("{glob: 'acme/*'}", 1, 0),
        (
            "{glob: 'ghcr.io/inferadb/*'}, {glob: 'ghcr.io/acme/*:v?'}",
            0,
            0,
        ),
        ("", 0, 0),
        ("{glob: 'ghcr.io/{a,b}/*'}", 0, 1),
        ("{expression: 'false'}", 0, 1),
    ] {
        let spec = format!("matchImageReferences: [{references}]");
        let policy = manifest(
            "policies.kyverno.io/v1",
            "ImageValidatingPolicy",
            "a",
            &spec,
        );
        let report = report(&fleet(&(policy + &pod)), &STRICT);
        let counts = [&report.findings, &report.not_checked].map(|lines| {
            lines
                .iter()
                .filter(|line| line.contains("signature-policy"))
                .count()
        });
        assert_eq!(counts, [findings, not_checked], "{references}: {report:?}");
    }
}
