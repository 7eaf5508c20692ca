//! The Kubernetes objects that Talos creates: its own, and the inline manifests of the config
//! (`manifest.go` and `extra_manifest.go` in `internal/app/machined/pkg/controllers/k8s`).

use serde_json::{Value, json};

use super::MachineConfig;

/// The controller of Talos' own manifests.
const OWN: &str = "k8s.ManifestController";
const EXTRA: &str = "k8s.ExtraManifestController";

const FLANNEL_IMAGE: &str = "ghcr.io/siderolabs/flannel";
const CORE_DNS_IMAGE: &str = "registry.k8s.io/coredns/coredns";

/// A COSI resource with Kubernetes objects.
#[derive(Clone)]
pub(crate) struct Manifest {
    pub(crate) id: String,
    pub(crate) controller: &'static str,
    pub(crate) objects: Vec<Value>,
    /// The objects as JSON, which is valid YAML.
    pub(crate) yaml: String,
}

impl Manifest {
    fn new(id: String, controller: &'static str, objects: Vec<Value>) -> Self {
        let yaml = serde_json::to_string(&objects).unwrap_or_default();
        Self {
            id,
            controller,
            objects,
            yaml,
        }
    }
}

impl MachineConfig {
    /// Returns the manifests by ID. Leaves out the Secret with the bootstrap token and some access
    /// rules.
    pub(crate) fn manifests(&self) -> &[Manifest] {
        // Parsing a CNI's manifests takes long, and nodes report them after every change of any
        // node.
        self.manifests.get_or_init(|| self.read_manifests())
    }

    /// Whether this control-plane node creates the Secret of a bootstrap token, with the group that
    /// Talos lets request certificates (`csr.go` in `k8s/internal/k8stemplates`).
    pub(crate) fn accepts_join_token(&self, token: &str) -> bool {
        let (id, secret) = token.split_once('.').unwrap_or_default();
        let is_its_secret = |object: &Value| {
            let data = &object["stringData"];
            let groups = data["auth-extra-groups"].as_str().unwrap_or_default();
            object["metadata"] == system(&format!("bootstrap-token-{id}"))
                && object["type"] == "bootstrap.kubernetes.io/token"
                && data["token-id"] == id
                && data["token-secret"] == secret
                && data["usage-bootstrap-authentication"] == "true"
                && groups
                    .split(',')
                    .any(|group| group == "system:bootstrappers:nodes")
        };
        let mut objects = self
            .manifests()
            .iter()
            .flat_map(|manifest| &manifest.objects);
        token == self.join_token() || objects.any(is_its_secret)
    }

    fn read_manifests(&self) -> Vec<Manifest> {
        let own = |id: &str, objects: Vec<Value>| Manifest::new(id.to_owned(), OWN, objects);
        let mut manifests = Vec::new();
        if self.installs_kube_proxy() {
            let account = json!({ "apiVersion": "v1", "kind": "ServiceAccount", "metadata": system("kube-proxy") });
            manifests.push(own(
                "10-kube-proxy",
                vec![
                    daemon_set("kube-proxy", &self.component_image("kube-proxy")),
                    account,
                ],
            ));
        }
        if let Some(settings) = self.documents_of("KubeFlannelCNIConfig").next() {
            let network = json!({ "Backend": { "Port": settings.get("backendPort") } });
            let data = json!({ "net-conf.json": network.to_string() });
            let mut agents = daemon_set("kube-flannel", FLANNEL_IMAGE);
            if let Some(arguments) = settings.get("extraArgs") {
                agents["spec"]["template"]["spec"]["containers"][0]["args"] = arguments.clone();
            }
            manifests.push(own(
                "05-flannel",
                vec![config_map("kube-flannel-cfg", &data), agents],
            ));
        }
        let separate = self.documents_of("KubeCoreDNSConfig").next();
        let image = separate.and_then(|settings| settings.get("image"));
        let image = image.or_else(|| self.at(&["cluster", "coreDNS", "image"]));
        let mut servers = daemon_set(
            "coredns",
            image.and_then(Value::as_str).unwrap_or(CORE_DNS_IMAGE),
        );
        servers["kind"] = json!("Deployment");
        let data = json!({ "Corefile": ".:53 {\n    errors\n    forward . /etc/resolv.conf\n}\n" });
        manifests.push(own(
            "11-core-dns",
            vec![config_map("coredns", &data), servers],
        ));
        let inline = self
            .at(&["cluster", "inlineManifests"])
            .and_then(Value::as_array)
            .into_iter()
            .flatten();
        let inline = inline
            .filter_map(Value::as_object)
            .map(|manifest| (manifest, "contents"));
        for (manifest, content) in inline.chain(
            self.documents_of("KubeInlineManifestConfig")
                .map(|document| (document, "manifest")),
        ) {
            let text = |key: &str| {
                manifest
                    .get(key)
                    .and_then(Value::as_str)
                    .unwrap_or_default()
            };
            let options = serde_saphyr::options! { legacy_octal_numbers: true };
            let objects: Vec<Value> =
                serde_saphyr::from_multiple_with_options(text(content), options)
                    .unwrap_or_default();
            let objects = objects.into_iter().filter(Value::is_object).collect();
            manifests.push(Manifest::new(
                format!("99-{}", text("name")),
                EXTRA,
                objects,
            ));
        }
        manifests
    }

    /// Whether Talos installs kube-proxy.
    fn installs_kube_proxy(&self) -> bool {
        let settings = self.component_settings("kube-proxy");
        settings.get("disabled") != Some(&Value::Bool(true))
            && settings.get("enabled") != Some(&Value::Bool(false))
    }
}

fn system(name: &str) -> Value {
    json!({ "name": name, "namespace": "kube-system" })
}

fn config_map(name: &str, data: &Value) -> Value {
    json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": system(name), "data": data })
}

fn daemon_set(name: &str, image: &str) -> Value {
    let labels = json!({ "k8s-app": name });
    json!({
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": system(name),
        "spec": {
            "selector": { "matchLabels": labels },
            "template": { "metadata": { "labels": labels }, "spec": { "containers": [{ "name": name, "image": image }] } },
        },
    })
}
