//! The folders of `examples/platform`, which `make docs` derives from what `init` writes.
//!
//! With the module `platform`, Terraform installs Flux, and owns the Secrets and the values of the
//! region. So these folders lack all three, and fit every region of their cloud.

use std::collections::BTreeMap;
use std::fs;

use inferadb_fleet::repository::tree::Tree;
use test_support::generated::assert_up_to_date;
use test_support::repository;

use super::homes::PEOPLE;
use super::user::User;

/// Keys of `cluster-settings` that depend on the region, and that the module does not set. Only
/// the components of a home read them.
const HOME_KEYS: [&str; 4] = [
    "AWS_REGION",
    "BUCKET_HOST",
    "BUCKET_REGION",
    "GCP_IDENTITY_PROVIDER",
];

/// Returns policies that take the names of those in Flux' release.
fn policies() -> String {
    let policies = ["allow-scraping", "allow-webhooks"].map(|name| {
        format!(
            "apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {name}
  namespace: flux-system
spec:
  podSelector: {{}}
  policyTypes: [Ingress]
  ingress: [{{ from: [{{ podSelector: {{}} }}] }}]
"
        )
    });
    "# These replace the policies of Flux' release, which allow requests from every \
     namespace.\n# The layer `controllers` then allows only what Flux needs.\n"
        .to_owned()
        + &policies.join("---\n")
}

/// Returns the keys of `cluster-settings` that only the module sets.
fn keys_of_module() -> Vec<String> {
    let main = fs::read_to_string(repository().join("terraform/modules/platform/main.tf")).unwrap();
    let (_, rest) = main.split_once("of_region = {").unwrap();
    let (block, _) = rest.split_once("\n  }").unwrap();
    let keys = block.lines().filter_map(|line| line.split_once(" = "));
    keys.map(|(key, _)| key.trim().to_owned()).collect()
}

/// Returns a file of a cluster's folder as the module needs it, or nothing.
fn for_module(name: &str, text: &str) -> Option<String> {
    let is_of_plugin = ["cluster.yaml", "kustomization.yaml", "secrets.yaml"].contains(&name);
    if is_of_plugin || name.contains('/') {
        return None;
    }
    let (_notice, text) = text.split_once("\n\n").unwrap();
    let documents = text.split("---\n");
    let documents: Vec<&str> = documents
        .filter(|document| !document.contains("\n  name: secret-hello\n"))
        .collect();
    let mut text = documents.join("---\n");
    for home in ["aws", "digitalocean", "gcp"] {
        text = text
            .replace(&format!("    - ../../homes/{home}/app\n"), "")
            .replace(&format!("homes/{home}/"), "common/local-secrets/");
    }
    text = text
        .replace(", { name: secret-hello }", "")
        .replace("kind: OCIRepository, name: flux-system", "kind: GitRepository, name: flux-system")
        // The record of a host needs the address that this apply creates.
        .replace(
            "    - { name: flux-system, readyExpr: \"'inferadb.com/dns-checked' in self.metadata.annotations\" }\n",
            "",
        )
        .replace(
            "annotations: { inferadb.com/external-host:",
            "annotations: { inferadb.com/wait: disabled, inferadb.com/external-host:",
        );
    assert!(!text.contains("dns-checked"), "only the plugin sets that");
    if name == "cluster-settings.yaml" {
        let mut keys = keys_of_module();
        keys.extend(HOME_KEYS.map(str::to_owned));
        let is_of_region = |line: &&str| {
            keys.iter()
                .any(|key| line.starts_with(&format!("  {key}:")))
        };
        text = text
            .split_inclusive('\n')
            .filter(|line| !is_of_region(line))
            .collect();
        text.insert_str(
            0,
            "# The module `platform` adds the keys that depend on the region.\n",
        );
        text += "  DATABASE_ROLE: \"active\"\n  HELD_IMAGES: \"\"\n";
    }
    Some(text)
}

/// Returns the files of an environment with the app `hello`, by their paths in the example.
fn generate(
    folder_name: &str,
    cluster: &str,
    options: &str,
    host: &str,
) -> BTreeMap<String, String> {
    let (environment, _region) = cluster.split_once('-').unwrap();
    let user = User::new();
    let release = user.release();
    user.init(&format!("{environment} --set release={release} {options}"));
    let image = "ghcr.io/stefanprodan/podinfo:6.9.0";
    user.succeeds(&format!(
        "create app hello --image {image} --port 9898 --host {host}"
    ));

    let mut files = user.files();
    let mut folder: BTreeMap<String, String> = (files.iter())
        .filter_map(|(path, text)| {
            let name = path.strip_prefix(&format!("flux/clusters/{cluster}/"))?;
            Some((name.to_owned(), for_module(name, text)?))
        })
        .collect();
    folder.insert("flux-policies.yaml".to_owned(), policies());
    let names: String = folder.keys().map(|name| format!("  - {name}\n")).collect();
    let list = format!(
        "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\nresources:\n{names}"
    );
    folder.insert("kustomization.yaml".to_owned(), list);

    files.retain(|path, _| path.starts_with("apps/"));
    let in_folder = |(name, text)| (format!("flux/clusters/{folder_name}/{name}"), text);
    files.extend(folder.into_iter().map(in_folder));
    let [commit, url] = ["commit", "git"].map(|key| release[key].as_str().unwrap());
    for text in files.values_mut() {
        *text = (text.replace(commit, "COMMIT").replace(url, "REPOSITORY"))
            .replace(
                url.trim_end_matches(".git"),
                "https://github.com/inferadb/deploy",
            )
            .replace("when you run `flux inferadb bootstrap dev`", "at the merge")
            .replace(
                "from `flux inferadb secrets set`",
                "from `secrets` of the module",
            );
    }
    files
}

#[test]
fn the_platform_example_is_up_to_date() {
    let team = "--digitalocean-team 00000000-4a17-4e24-8b7c-20ca6c9fc25b";
    let digitalocean = format!("digitalocean {team} --secret-recipients {}", PEOPLE[0]);
    let mut expected = generate("dev", "dev-local", "--components", "hello.localhost");
    for (folder, cloud) in [
        ("trial", &*digitalocean),
        (
            "trial-on-aws",
            "aws --account 123456789012 --email ops@example.com",
        ),
        (
            "trial-on-gcp",
            "gcp --gcp-project acme-trial --gcp-project-number 123456789012 --email ops@example.com",
        ),
    ] {
        let options = format!(
            "--cloud {cloud} --components monitoring --set alerts.webhook=true --yes \
             --git-url https://git.example.com/deploy.git --admin-cidrs 203.0.113.7/32 \
             --allowed-client-cidrs 0.0.0.0/0"
        );
        for (path, text) in generate(folder, "trial-nyc1", &options, "hello.example.com") {
            // The app is the same on all clouds.
            expected.entry(path).or_insert(text);
        }
    }

    let tree = Tree::from_folder(&repository().join("examples/platform")).unwrap();
    for path in [tree.files_below("apps"), tree.files_below("flux")].concat() {
        expected.entry(path.to_owned()).or_default();
    }
    for (path, text) in &expected {
        assert_up_to_date(&format!("examples/platform/{path}"), text);
    }
}
