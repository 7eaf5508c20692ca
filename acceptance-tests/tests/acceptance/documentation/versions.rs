//! All versions in the repository agree with `versions.yaml`.

use std::fs;

use serde_json::Value as Json;
use talos::version::{KubernetesVersion, TalosVersion};
use test_support::repository;
use test_support::versions::{KUBERNETES, PREVIOUS_KUBERNETES, PREVIOUS_TALOS, TALOS};

fn read(path: &str) -> String {
    fs::read_to_string(repository().join(path)).unwrap()
}

fn versions() -> Json {
    serde_saphyr::from_str(&read("versions.yaml")).unwrap()
}

fn text<'a>(versions: &'a Json, pointer: &str) -> &'a str {
    versions
        .pointer(pointer)
        .and_then(Json::as_str)
        .unwrap_or_else(|| panic!("versions.yaml has no text at {pointer}"))
}

#[test]
fn tests_upgrade_from_the_previous_minor_version_to_the_preferred_one() {
    let versions = versions();
    let minor = |version: &str| version.split('.').nth(1).unwrap().parse::<u32>().unwrap();
    for (component, previous, preferred) in [
        ("talos", PREVIOUS_TALOS, TALOS),
        ("kubernetes", PREVIOUS_KUBERNETES, KUBERNETES),
    ] {
        assert_eq!(versions[component]["previous"], previous);
        assert_eq!(versions[component]["preferred"], preferred);
        assert_eq!(minor(previous) + 1, minor(preferred), "{component}");
    }
}

#[test]
fn the_provider_supports_the_listed_versions() {
    let versions = versions();
    assert_eq!(
        text(&versions, "/talos/supported/from"),
        format!("v1.{}", TalosVersion::OLDEST_MINOR)
    );
    assert_eq!(
        text(&versions, "/talos/supported/to"),
        format!("v1.{}", TalosVersion::NEWEST_MINOR)
    );
    for minor in TalosVersion::OLDEST_MINOR..=TalosVersion::NEWEST_MINOR {
        let (from, to) = TalosVersion::parse(&format!("v1.{minor}.0"))
            .unwrap()
            .kubernetes_minors();
        assert_eq!(
            text(&versions, &format!("/talos/kubernetes/v1.{minor}/from")),
            format!("1.{from}"),
            "Talos v1.{minor}"
        );
        assert_eq!(
            text(&versions, &format!("/talos/kubernetes/v1.{minor}/to")),
            format!("1.{to}"),
            "Talos v1.{minor}"
        );
    }
    let range = format!(
        "from v1.{} to v1.{}",
        TalosVersion::OLDEST_MINOR,
        TalosVersion::NEWEST_MINOR
    );
    assert!(
        read("docs/resources/cluster.md").contains(&range),
        "the description of `talos_version` must say `{range}`"
    );
    let talos = TalosVersion::parse(text(&versions, "/talos/preferred")).unwrap();
    assert_eq!(
        talos.check_kubernetes(
            &KubernetesVersion::parse(text(&versions, "/kubernetes/preferred")).unwrap()
        ),
        Ok(())
    );
}

#[test]
fn the_examples_use_the_preferred_versions() {
    let versions = versions();
    for example in [
        "examples/quickstart/main.tf",
        "examples/resources/inferadb_cluster/resource.tf",
    ] {
        let example = read(example);
        assert!(example.contains(&format!(
            "talos_version      = \"{}\"",
            text(&versions, "/talos/preferred")
        )));
        assert!(example.contains(&format!(
            "kubernetes_version = \"{}\"",
            text(&versions, "/kubernetes/preferred")
        )));
    }
}

#[test]
fn tools_use_the_preferred_versions() {
    let versions = versions();
    let opentofu = text(&versions, "/opentofu/preferred");
    assert!(
        read("acceptance-tests/tools/go-modules/tofu/go.mod")
            .contains(&format!("github.com/opentofu/opentofu v{opentofu} "))
    );
    assert!(
        read("acceptance-tests/simulators/sandbox-aws/moto/requirements.txt")
            .contains(&format!("moto=={}", text(&versions, "/moto/preferred")))
    );
    let talos = text(&versions, "/talos/preferred");
    let minor = talos.rsplit_once('.').unwrap().0;
    assert!(
        read(&format!("acceptance-tests/oracles/machinery/{minor}.mod"))
            .contains(&format!("machinery {talos}\n"))
    );
}

#[test]
fn every_kubernetes_version_has_its_cloud_controller_manager() {
    let versions = versions();
    let controller = clouds::ProviderType::Aws
        .descriptor()
        .cloud_controller
        .as_ref()
        .unwrap();
    let minor = |pointer| {
        text(&versions, pointer)
            .trim_start_matches("1.")
            .parse::<u16>()
            .unwrap()
    };
    for minor in minor("/kubernetes/supported/from")..=minor("/kubernetes/supported/to") {
        let version = text(
            &versions,
            &format!("/aws_cloud_controller_manager/by_kubernetes/1.{minor}"),
        );
        assert!(version.starts_with(&format!("v1.{minor}.")), "{version}");
        assert!(
            (controller.manifest)(controller_input(minor))
                .unwrap()
                .contains(&format!("cloud-controller-manager:{version}\n")),
            "{version}"
        );
    }
}

fn controller_input(kubernetes_minor: u16) -> clouds::ControllerInput<'static> {
    clouds::ControllerInput {
        cluster_id: "demo",
        kubernetes_minor,
        account_id: "",
        provider_region: "",
    }
}

#[test]
fn digitalocean_has_its_cloud_controller_manager() {
    let controller = clouds::ProviderType::DigitalOcean
        .descriptor()
        .cloud_controller
        .as_ref()
        .unwrap();
    let image = format!(
        "cloud-controller-manager:{}\n",
        text(
            &versions(),
            "/digitalocean_cloud_controller_manager/preferred"
        )
    );
    assert!(
        (controller.manifest)(controller_input(36))
            .unwrap()
            .contains(&image),
        "{image}"
    );
}
