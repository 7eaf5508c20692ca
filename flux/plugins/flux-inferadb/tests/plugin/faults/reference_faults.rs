//! References to objects that do not exist, and faults in variables.

use test_support::random::Random;

use super::tree::{Expected, Location, Tree};
use super::{Fault, Needs};

pub(crate) fn faults() -> Vec<Fault> {
    let fault = |name, inject| Fault {
        name,
        needs: Needs::Nothing,
        inject,
    };
    vec![
        fault("a missing chart source", chart_source),
        fault("a missing decryption key", decryption),
        fault("a missing Secret of a Flux object", provider_secret),
        fault("a missing ConfigMap of a pod", config_map),
        fault("a missing ConfigMap of a volume", volume),
        fault("a missing Secret of a pod", secret),
        fault("a misspelled Secret of an ExternalSecret", external),
        fault("a missing pull secret", pull_secret),
        fault("a missing service account", account),
        fault("a missing service account of a Kustomization", own_account),
        fault("a missing object of a health check", health),
        fault("a missing issuer", issuer),
        fault("a missing gateway", gateway),
        fault("a missing priority class", priority),
        fault("a missing storage class", storage),
        fault("a missing storage class of a stateful set", claim),
        fault("missing values of a release", values),
        fault("missing secret values of a release", secret_values),
        fault("a missing dependency of a release", release),
        fault("an unused variable", unread),
        fault("a secret in plain text", open_secret),
    ]
}

fn in_releases(tree: &Tree, is_match: impl Fn(&str) -> bool) -> Vec<Location> {
    tree.lines(|document, line| document.kind == "HelmRelease" && is_match(line))
}

fn in_kustomizations(tree: &Tree, is_match: impl Fn(&str) -> bool) -> Vec<Location> {
    tree.lines(|document, line| {
        document
            .api_version
            .starts_with("kustomize.toolkit.fluxcd.io/")
            && is_match(line)
    })
}

fn chart_source(tree: &mut Tree, random: &mut Random) -> Expected {
    let references = in_releases(tree, |line| line == "  chartRef:");
    let location = random.choose(&references).below(2);
    let location = Location {
        text: tree.text(&location).to_owned(),
        ..location
    };
    tree.misspell(&location);
    location.expect_finding("source")
}

fn decryption(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = random.choose(&in_kustomizations(tree, |line| {
        line == "      name: sops-age"
    }));
    tree.misspell(&location);
    location.expect_finding("secret")
}

fn provider_secret(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = random
        .choose(&tree.lines(|document, line| document.kind == "Provider" && line == "  secretRef:"))
        .below(1);
    let location = Location {
        text: tree.text(&location).to_owned(),
        ..location
    };
    tree.misspell(&location);
    location.expect_finding("secret")
}

fn config_map(tree: &mut Tree, random: &mut Random) -> Expected {
    let references = tree
        .lines(|document, line| document.kind == "Deployment" && line.trim() == "- configMapRef:");
    let location = random.choose(&references).below(1);
    let location = Location {
        text: tree.text(&location).to_owned(),
        ..location
    };
    tree.misspell(&location);
    location.expect_finding("config-map")
}

/// Adds a field to the spec of a pod. Returns the location of its first line.
fn insert_into_pod(tree: &mut Tree, random: &mut Random, text: &str) -> Location {
    let location = random.choose(&tree.pods());
    tree.insert(&location, text)
}

/// Adds a field to a container without `env`.
fn insert_into_container(tree: &mut Tree, random: &mut Random, text: &str) -> Location {
    let names = tree.lines(|document, line| {
        document.kind == "Deployment" && line.starts_with("        - name: ")
    });
    let given =
        tree.lines(|document, line| document.kind == "Deployment" && line == "          env:");
    let is_free = |location: &Location| {
        tree.text(&location.below(1)).contains("image:")
            && given.iter().all(|one| one.file != location.file)
    };
    let containers: Vec<Location> = names.into_iter().filter(is_free).collect();
    let location = random.choose(&containers);
    tree.insert(&location, text)
}

fn volume(tree: &mut Tree, random: &mut Random) -> Expected {
    let pods =
        tree.lines(|document, line| document.kind == "Deployment" && line == "      volumes:");
    let location = random.choose(&pods);
    tree.insert(
        &location,
        "        - name: more\n          configMap:\n            name: none",
    )
    .below(2)
    .expect_finding("config-map")
}

fn secret(tree: &mut Tree, random: &mut Random) -> Expected {
    let text = "          env:\n            - name: TOKEN\n              valueFrom:\n                secretKeyRef:\n                  name: none\n                  key: token";
    insert_into_container(tree, random, text)
        .below(4)
        .expect_finding("secret")
}

fn external(tree: &mut Tree, random: &mut Random) -> Expected {
    let text = "          env:\n            - name: TOKEN\n              valueFrom:\n                secretKeyRef:\n                  name: created-elsehwere\n                  key: token";
    let location = insert_into_container(tree, random, text).below(4);
    // The ExternalSecret creates a Secret with a slightly different name.
    let namespaced = tree.lines_of_files(
        |path| path == location.file,
        |line| line.starts_with("  namespace: "),
    );
    let namespace = namespaced[0].text.trim().to_owned();
    tree.append(
        &location.file.clone(),
        &format!(
            "apiVersion: external-secrets.io/v1\nkind: ExternalSecret\nmetadata:\n  name: created\n  {namespace}\nspec:\n  secretStoreRef:\n    kind: ClusterSecretStore\n    name: production\n  target:\n    name: created-elsewhere\n  data:\n    - secretKey: token\n      remoteRef:\n        key: token"
        ),
    );
    location.expect_finding("secret")
}

fn pull_secret(tree: &mut Tree, random: &mut Random) -> Expected {
    insert_into_pod(
        tree,
        random,
        "      imagePullSecrets:\n        - name: none",
    )
    .below(1)
    .expect_finding("secret")
}

fn account(tree: &mut Tree, random: &mut Random) -> Expected {
    let location =
        random.choose(&tree.lines(|_, line| line.trim().starts_with("serviceAccountName: ")));
    tree.misspell(&location);
    location.expect_finding("service-account")
}

/// Adds a field to the spec of a Flux Kustomization.
fn insert_into_kustomization(tree: &mut Tree, random: &mut Random, text: &str) -> Location {
    let location = random.choose(&in_kustomizations(tree, |line| line == "spec:"));
    tree.insert(&location, text)
}

fn own_account(tree: &mut Tree, random: &mut Random) -> Expected {
    insert_into_kustomization(tree, random, "  serviceAccountName: nobody")
        .expect_finding("service-account")
}

fn health(tree: &mut Tree, random: &mut Random) -> Expected {
    let text = "  healthChecks:\n    - apiVersion: apps/v1\n      kind: Deployment\n      namespace: inferadb\n      name: none";
    insert_into_kustomization(tree, random, text)
        .below(4)
        .expect_finding("health-check")
}

fn append(tree: &mut Tree, random: &mut Random, text: &str) -> Location {
    let file = tree.choose_file(random);
    tree.append(&file, text)
}

fn issuer(tree: &mut Tree, random: &mut Random) -> Expected {
    let text = "apiVersion: cert-manager.io/v1\nkind: Certificate\nmetadata:\n  name: api\n  namespace: inferadb\nspec:\n  secretName: api-tls\n  dnsNames: [api.example.com]\n  issuerRef:\n    kind: ClusterIssuer\n    name: letsencypt";
    append(tree, random, text)
        .below(10)
        .expect_finding("issuer")
}

fn gateway(tree: &mut Tree, random: &mut Random) -> Expected {
    let text = "apiVersion: gateway.networking.k8s.io/v1\nkind: HTTPRoute\nmetadata:\n  name: api\n  namespace: inferadb\nspec:\n  parentRefs:\n    - name: none";
    append(tree, random, text)
        .below(7)
        .expect_finding("gateway")
}

fn priority(tree: &mut Tree, random: &mut Random) -> Expected {
    // Replaces an existing class, or adds one.
    let given = tree.lines(|document, line| {
        document.kind == "Deployment" && line.starts_with("      priorityClassName:")
    });
    let free: Vec<Location> = tree
        .pods()
        .into_iter()
        .filter(|pod| given.iter().all(|one| one.file != pod.file))
        .collect();
    if free.is_empty() || (!given.is_empty() && random.below(2) == 0) {
        let location = random.choose(&given);
        tree.misspell(&location);
        return location.expect_finding("priority-class");
    }
    let location = random.choose(&free);
    tree.insert(&location, "      priorityClassName: none")
        .expect_finding("priority-class")
}

fn storage(tree: &mut Tree, random: &mut Random) -> Expected {
    let text = "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata:\n  name: data\n  namespace: inferadb\nspec:\n  accessModes: [ReadWriteOnce]\n  resources:\n    requests:\n      storage: 1Gi\n  storageClassName: none";
    append(tree, random, text)
        .below(10)
        .expect_finding("storage-class")
}

fn claim(tree: &mut Tree, random: &mut Random) -> Expected {
    let text = "apiVersion: apps/v1\nkind: StatefulSet\nmetadata:\n  name: store\n  namespace: inferadb\nspec:\n  serviceName: store\n  selector:\n    matchLabels: {app: store}\n  template:\n    metadata:\n      labels: {app: store}\n    spec:\n      containers:\n        - name: store\n          image: example.com/store:1.0.0\n  volumeClaimTemplates:\n    - metadata:\n        name: data\n      spec:\n        storageClassName: none\n        accessModes: [ReadWriteOnce]\n        resources:\n          requests:\n            storage: 1Gi";
    append(tree, random, text)
        .below(20)
        .expect_finding("storage-class")
}

fn values(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = random.choose(&in_releases(tree, |line| line == "spec:"));
    tree.insert(
        &location,
        "  valuesFrom:\n    - kind: ConfigMap\n      name: none",
    )
    .below(2)
    .expect_finding("config-map")
}

fn secret_values(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = random.choose(&in_releases(tree, |line| line == "spec:"));
    tree.insert(
        &location,
        "  valuesFrom:\n    - kind: Secret\n      name: none",
    )
    .below(2)
    .expect_finding("secret")
}

fn release(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = random.choose(&in_releases(tree, |line| line == "spec:"));
    tree.insert(
        &location,
        "  dependsOn:\n    - name: none\n      namespace: flux-system",
    )
    .below(1)
    .expect_finding("depends-on")
}

fn unread(tree: &mut Tree, random: &mut Random) -> Expected {
    // Uses a new ConfigMap, as the existing one waives the rule.
    let location = random.choose(&in_kustomizations(tree, |line| {
        line == "    substituteFrom:"
    }));
    tree.insert(
        &location,
        "      - kind: ConfigMap\n        name: more-settings",
    );
    let text = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: more-settings\n  namespace: flux-system\ndata:\n  NOBODY: reads this";
    tree.append(&location.file, text)
        .below(6)
        .expect_finding("variable-unused")
}

fn open_secret(tree: &mut Tree, random: &mut Random) -> Expected {
    // Only `configs` uses variables from a Secret, which is not in the repository.
    let values = "apiVersion: v1\nkind: Secret\nmetadata:\n  name: cluster-secrets\n  namespace: flux-system\nstringData:\n  TOKEN: s3cret-value\n";
    tree.add_file("flux/more-values.yaml", values);
    let is_config =
        |path: &str| path.contains("/configs/") || path.starts_with("flux/notifications/");
    let mut documents = tree.documents();
    documents.retain(|one| {
        is_config(&one.file)
            && tree
                .lines_of(one, |line| line == "  annotations:")
                .is_empty()
    });
    let document = random.choose(&documents);
    let location = tree.lines_of(&document, |line| line == "metadata:")[0].clone();
    tree.insert(&location, "  annotations:\n    example.com/token: ${TOKEN}")
        .below(1)
        .expect_finding("variable-secret")
        .with("--vars=flux/more-values.yaml")
}
