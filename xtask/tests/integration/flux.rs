//! `make flux`, as users with internet access run it.

use mirror::registry::Registry;
use test_support::{built, clouds, repository};

use crate::task::xtask;

#[test]
#[ignore = "slow, needs schemas, kustomize, helm, charts"]
fn passes_with_schemas_that_it_downloads_to_an_empty_folder() {
    let cache = tempfile::tempdir().unwrap();
    let schemas = tempfile::tempdir().unwrap();
    let registry = Registry::start();
    mirror::publish(
        &registry,
        &[repository(), clouds::copy().path()],
        cache.path(),
    );

    let mut flux = xtask(repository(), &["flux"]);
    flux.arg("--plugin").arg(built("flux-inferadb"));
    flux.arg("--download-to").arg(schemas.path());
    flux.env_remove("INFERADB_SCHEMA_DIR");
    flux.env("FLUX_INFERADB_CACHE", cache.path());
    registry.mirror_all_hosts(&mut flux);
    let output = flux.output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(output.status.success(), "{text}");
    // The tree, and its copy with other clouds.
    assert_eq!(text.matches("checked: 0 findings").count(), 2, "{text}");
    assert!(!text.contains("no schema"), "{text}");

    let requests = registry.take_requests().join("\n");
    for part in [
        "/swagger.json",
        "/index.yaml",
        "/token?",
        "/blobs/",
        "/crd/",
    ] {
        assert!(requests.contains(part), "no `{part}` in {requests}");
    }
    // Only the templates of its chart contain this definition.
    let rendered = "crd-manifests/cert-manager.io/certificates.yaml";
    assert!(schemas.path().join(rendered).is_file());
}
