//! The versions in each environment are compatible according to `versions.yaml`.

use serde_json::Value as Json;

use crate::tree::{clusters, environment_file, read, yaml};

/// Versions that run together in one cluster.
#[derive(Clone)]
struct Versions {
    talos: String,
    kubernetes: String,
    flux: String,
    cilium: String,
    cert_manager: String,
}

/// Parses major and minor number of `v1.14.1` or `1.36`.
fn minor(version: &str) -> (u32, u32) {
    let mut numbers = version
        .trim_start_matches('v')
        .split('.')
        .map(|number| number.parse().unwrap());
    (numbers.next().unwrap(), numbers.next().unwrap())
}

fn within(version: &str, range: &Json) -> bool {
    let bound = |side: &str| range[side].as_str().map(minor);
    bound("from").is_none_or(|from| from <= minor(version))
        && bound("to").is_none_or(|to| minor(version) <= to)
}

/// Returns a message for each incompatible version.
fn incompatibilities(used: &Versions, versions: &Json) -> Vec<String> {
    let (major, number) = minor(&used.talos);
    let supported = |component: &str| &versions[component]["supported"];
    let on_kubernetes = |component: &str| &versions[component]["kubernetes"];
    [
        ("Talos", &used.talos, supported("talos"), "versions.yaml"),
        ("Flux", &used.flux, supported("flux"), "versions.yaml"),
        (
            "Flux",
            &used.flux,
            &versions["flux_operator"]["flux"],
            "flux-operator",
        ),
        ("Cilium", &used.cilium, supported("cilium"), "versions.yaml"),
        (
            "cert-manager",
            &used.cert_manager,
            supported("cert_manager"),
            "versions.yaml",
        ),
        (
            "Kubernetes",
            &used.kubernetes,
            &on_kubernetes("talos")[format!("v{major}.{number}")],
            "Talos",
        ),
        (
            "Kubernetes",
            &used.kubernetes,
            on_kubernetes("flux"),
            "Flux",
        ),
        (
            "Kubernetes",
            &used.kubernetes,
            on_kubernetes("cilium"),
            "Cilium",
        ),
        (
            "Kubernetes",
            &used.kubernetes,
            on_kubernetes("cert_manager"),
            "cert-manager",
        ),
        (
            "Kubernetes",
            &used.kubernetes,
            on_kubernetes("envoy_gateway"),
            "Envoy Gateway",
        ),
        (
            "Kubernetes",
            &used.kubernetes,
            on_kubernetes("cluster_autoscaler"),
            "the cluster autoscaler",
        ),
        (
            "Kubernetes",
            &used.kubernetes,
            on_kubernetes("external_secrets"),
            "external-secrets",
        ),
        (
            "Kubernetes",
            &used.kubernetes,
            on_kubernetes("flagger"),
            "Flagger",
        ),
        (
            "Kubernetes",
            &used.kubernetes,
            on_kubernetes("kube_prometheus_stack"),
            "kube-prometheus-stack",
        ),
        (
            "Kubernetes",
            &used.kubernetes,
            on_kubernetes("metrics_server"),
            "metrics-server",
        ),
    ]
    .into_iter()
    .filter(|(_, version, range, _)| range.is_null() || !within(version, range))
    .map(|(component, version, range, source)| {
        format!("{component} {version} is not supported by {source}: {range}")
    })
    .collect()
}

fn of_cluster(cluster: &str) -> Versions {
    let file = environment_file(cluster);
    let text = |value: &Json| value.as_str().unwrap().to_owned();
    let chart = |name: &str| {
        text(&yaml(&format!("flux/infrastructure/base/sources/{name}.yaml"))["spec"]["ref"]["tag"])
    };
    let instance = yaml(&format!(
        "flux/clusters/{cluster}/flux-system/flux-instance.yaml"
    ));
    Versions {
        talos: text(&file["talos_version"]),
        kubernetes: text(&file["kubernetes_version"]),
        flux: text(&instance["spec"]["distribution"]["version"]),
        cilium: chart("cilium"),
        cert_manager: chart("cert-manager"),
    }
}

#[test]
fn versions_of_each_cluster_are_compatible() {
    let versions = yaml("versions.yaml");
    for cluster in clusters() {
        assert_eq!(
            incompatibilities(&of_cluster(cluster), &versions),
            Vec::<String>::new(),
            "{cluster}"
        );
    }
}

#[test]
fn reports_incompatible_versions() {
    let versions = yaml("versions.yaml");
    let compatible = of_cluster("prod-nyc1");
    let cases = [
        (
            Versions {
                talos: "v1.7.6".to_owned(),
                ..compatible.clone()
            },
            "Talos v1.7.6 is not supported by versions.yaml",
        ),
        (
            Versions {
                talos: "v1.11.0".to_owned(),
                kubernetes: "1.36.8".to_owned(),
                ..compatible.clone()
            },
            "Kubernetes 1.36.8 is not supported by Talos",
        ),
        (
            Versions {
                kubernetes: "1.33.9".to_owned(),
                ..compatible.clone()
            },
            "Kubernetes 1.33.9 is not supported by Flux",
        ),
        (
            Versions {
                kubernetes: "1.32.0".to_owned(),
                ..compatible.clone()
            },
            "Kubernetes 1.32.0 is not supported by Cilium",
        ),
        (
            Versions {
                kubernetes: "1.37.0".to_owned(),
                ..compatible.clone()
            },
            "Kubernetes 1.37.0 is not supported by cert-manager",
        ),
        (
            Versions {
                flux: "2.10.0".to_owned(),
                ..compatible.clone()
            },
            "Flux 2.10.0 is not supported by flux-operator",
        ),
        (
            Versions {
                cilium: "1.19.5".to_owned(),
                ..compatible.clone()
            },
            "Cilium 1.19.5 is not supported by versions.yaml",
        ),
        (
            Versions {
                cert_manager: "v1.22.0".to_owned(),
                ..compatible
            },
            "cert-manager v1.22.0 is not supported by versions.yaml",
        ),
    ];
    for (used, expected) in cases {
        let messages = incompatibilities(&used, &versions);
        assert!(
            messages.iter().any(|message| message.starts_with(expected)),
            "expected `{expected}`, got {messages:?}"
        );
    }
}

#[test]
fn manifests_use_the_preferred_versions() {
    let versions = yaml("versions.yaml");
    let preferred = |component: &str| {
        versions[component]["preferred"]
            .as_str()
            .unwrap()
            .trim_start_matches('v')
            .to_owned()
    };
    for cluster in clusters() {
        let used = of_cluster(cluster);
        assert_eq!(used.flux, preferred("flux"), "{cluster}");
        assert_eq!(used.cilium, preferred("cilium"), "{cluster}");
        assert_eq!(
            used.cert_manager.trim_start_matches('v'),
            preferred("cert_manager"),
            "{cluster}"
        );
    }
    for (name, component) in [("cilium", "cilium"), ("cert-manager", "cert_manager")] {
        let source = yaml(&format!("flux/infrastructure/base/sources/{name}.yaml"));
        assert_eq!(
            source["spec"]["url"], versions[component]["chart"],
            "{name}"
        );
    }
    let flagger = &yaml("flux/optional/canaries/controllers/flagger/source.yaml")["spec"];
    assert_eq!(
        [&flagger["url"], &flagger["ref"]["tag"]],
        [
            &versions["flagger"]["chart"],
            &versions["flagger"]["preferred"]
        ]
    );
    let approver =
        read("flux/infrastructure/base/controllers/kubelet-serving-cert-approver/deployment.yaml");
    assert!(approver.contains(&format!(
        "kubelet-serving-cert-approver:{}\n",
        preferred("kubelet_serving_cert_approver")
    )));
    let snapshots = read("flux/common/etcd-snapshots/cronjob.yaml");
    assert!(snapshots.contains(&format!("talosctl:v{}\n", preferred("talosctl"))));
    assert!(snapshots.contains(&format!("rclone:{}\n", preferred("rclone"))));
    for (directory, component) in [
        ("ebs-csi-driver", "ebs_csi_driver"),
        ("node-termination-handler", "node_termination_handler"),
    ] {
        let source = &yaml(&format!(
            "flux/clouds/aws/controllers/{directory}/source.yaml"
        ))["spec"];
        assert_eq!(
            [&source["url"], &source["ref"]["tag"]],
            [
                &versions[component]["chart"],
                &versions[component]["preferred"]
            ]
        );
    }
    let autoscaler =
        |file: &str| yaml(&format!("flux/common/cluster-autoscaler/{file}.yaml"))["spec"].take();
    assert_eq!(
        autoscaler("source")["url"],
        versions["cluster_autoscaler_chart"]["chart"]
    );
    assert_eq!(
        autoscaler("helmrelease")["chart"]["spec"]["version"],
        preferred("cluster_autoscaler_chart")
    );
    assert_eq!(
        autoscaler("helmrelease")["values"]["image"]["tag"],
        versions["cluster_autoscaler"]["preferred"]
    );
    let webhook = read("flux/homes/aws/with-full/configs/pod-identity-webhook/deployment.yaml");
    assert!(webhook.contains(&format!(
        "pod-identity-webhook:v{}\n",
        preferred("pod_identity_webhook")
    )));
    assert!(
        read("flux/homes/aws/with-full/database/sidecar/pod.yaml")
            .contains(&format!("aws-cli:{}\n", preferred("aws_cli")))
    );
    let tools = yaml("tools.yaml");
    for name in ["helm", "kustomize", "kwok", "kyverno", "terraform"] {
        assert_eq!(tools[name]["version"], *preferred(name), "{name}");
    }
}

#[test]
fn schemas_are_those_of_the_preferred_kubernetes() {
    let settings = yaml(".flux-inferadb.yaml");
    let versions = yaml("versions.yaml");
    let [schemas, preferred] = [
        &settings["schemas"]["kubernetes"],
        &versions["kubernetes"]["preferred"],
    ];
    assert_eq!(
        minor(schemas.as_str().unwrap()),
        minor(preferred.as_str().unwrap()),
        "update .flux-inferadb.yaml"
    );
}
