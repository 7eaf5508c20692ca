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

/// Keys of `cluster-settings` that depend on the region, and that only the components of a home
/// read. The module sets those that its folders need.
const HOME_KEYS: [&str; 4] = [
    "AWS_REGION",
    "BUCKET_HOST",
    "BUCKET_REGION",
    "GCP_IDENTITY_PROVIDER",
];

const INFERADB: &str = "foundationdb,inferadb";
/// What the first region's folder spells out, and the variables for it.
const VARIABLES: [(&str, &str); 6] = [
    ("idb-000000004a17-production-nyc1", "${BUCKET_PREFIX}"),
    ("idb-123456789012-production-nyc1", "${BUCKET_PREFIX}"),
    ("production-nyc1-pv", "${ENVIRONMENT}-${REGION}-pv"),
    (" sfo3.", " ${BACKUP_REGION}."),
    (".us-east-1.", ".${BACKUP_REGION}."),
    ("api.example.com", "${DNS_RECORD}.${DNS_ZONE}"),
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

/// Returns the keys of `cluster-settings` in one of the module's maps.
fn keys_of_module(local: &str) -> Vec<String> {
    let path = repository().join("terraform/modules/platform/main.tf");
    let values = fs::read_to_string(path).unwrap();
    let (_, rest) = values.split_once(&format!("  {local} = ")).unwrap();
    let (block, _) = rest.split_once("\n  }").unwrap();
    let keys = block.lines().filter_map(|line| line.split_once(" = "));
    keys.map(|(key, _)| key.trim().to_owned()).collect()
}

/// Returns the settings without the keys that the module sets.
fn settings_for_module(text: &str, options: &str) -> String {
    let components = if options.contains(INFERADB) {
        INFERADB
    } else {
        ""
    };
    let has_backups = text.contains(r#"PROFILE: "production""#);
    let mut keys = keys_of_module("of_region");
    keys.extend(HOME_KEYS.map(str::to_owned));
    if has_backups {
        keys.extend(["of_backups", "of_copies"].map(keys_of_module).concat());
    }
    if has_backups && !components.is_empty() {
        keys.extend(keys_of_module("of_database"));
    }
    let is_of_module = |line: &&str| {
        keys.iter()
            .any(|key| line.starts_with(&format!("  {key}:")))
    };
    let lines = text
        .split_inclusive('\n')
        .filter(|line| !is_of_module(line));
    format!(
        "# The module `platform` adds the keys that depend on the region.\n{}  \
         PROVISIONED_COMPONENTS: \"{components}\"\n",
        lines.collect::<String>()
    )
}

/// Returns a file of a cluster's folder as the module needs it, or nothing.
fn for_module(name: &str, text: &str, options: &str) -> Option<String> {
    let is_of_plugin = [
        "cluster.yaml",
        "kustomization.yaml",
        "secrets.yaml",
        "state.yaml",
    ]
    .contains(&name);
    if is_of_plugin || name.contains('/') {
        return None;
    }
    let (_notice, text) = text.split_once("\n\n").unwrap();
    let documents = text.split("---\n");
    let documents: Vec<&str> = documents
        .filter(|document| !document.contains("\n  name: secret-hello\n"))
        .collect();
    // Flux substitutes the module's values in the folder itself.
    let mut text = documents.join("---\n").replace("${", "$${");
    for (value, variable) in VARIABLES {
        text = text.replace(value, variable);
    }
    text = text
        .replace("roles/active", "roles/${DATABASE_ROLE}")
        .replace("roles/$${", "roles/${")
        .replace("  labels: { inferadb.com/has-role: \"true\" }\n", "");
    for home in ["aws", "digitalocean", "gcp"] {
        text = text
            .replace(&format!("    - ../../homes/{home}/app\n"), "")
            .replace(&format!("homes/{home}/con"), "common/local-secrets/con");
    }
    text = text
        .replace(", { name: secret-hello }", "")
        .replace("kind: OCIRepository, name: flux-system", "kind: GitRepository, name: flux-system")
        // The record of a host needs the address that this apply creates.
        .replace(
            "    - { name: flux-system, readyExpr: \"'inferadb.com/dns-checked' in self.metadata.annotations\" }\n",
            "",
        );
    assert!(!text.contains("dns-checked"), "only the plugin sets that");
    if name == "cluster-settings.yaml" {
        text = settings_for_module(&text, options);
    }
    Some(text)
}

/// Returns the files of an environment by their paths in the example. Without InferaDB, it has the
/// app `hello`.
fn generate(
    folder_name: &str,
    cluster: &str,
    options: &str,
    host: &str,
) -> BTreeMap<String, String> {
    let (environment, _region) = cluster.split_once('-').unwrap();
    let environment = environment.replace("prod", "production");
    let user = User::new();
    let release = user.release();
    user.init(&format!("{environment} --set release={release} {options}"));
    if !options.contains(INFERADB) {
        let image = "ghcr.io/stefanprodan/podinfo:6.9.0";
        user.succeeds(&format!(
            "create app hello --image {image} --port 9898 --host {host}"
        ));
    } else if environment == "production" {
        let is_on_aws = options.contains("--cloud aws");
        let second = if is_on_aws { "us-west-2" } else { "sfo3" };
        user.init(&format!("production --region {second}"));
    }

    let mut files = user.files();
    let mut folder: BTreeMap<String, String> = (files.iter())
        .filter_map(|(path, text)| {
            let name = path.strip_prefix(&format!("flux/clusters/{cluster}/"))?;
            Some((name.to_owned(), for_module(name, text, options)?))
        })
        .collect();
    // Only the module writes `cluster-state`, so the tags deploy with the folder.
    if let Some(tags) = files.get(&format!("flux/clusters/{cluster}/state/image-tags.yaml")) {
        let (_, lines) = tags.split_once("data:\n  ENGINE").unwrap();
        let settings = folder.get_mut("cluster-settings.yaml").unwrap();
        *settings = settings.replace(
            "  ENGINE_REPLICAS_MIN",
            &format!("  ENGINE{lines}  ENGINE_REPLICAS_MIN"),
        );
    }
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
    let digitalocean = format!(
        "digitalocean {team} --secret-recipients {}",
        PEOPLE.join(",")
    );
    let aws = "aws --account 123456789012 --email ops@example.com";
    let gcp =
        "gcp --gcp-project acme-trial --gcp-project-number 123456789012 --email ops@example.com";
    let inferadb = format!("policies,rate-limits,{INFERADB} --image-repository ghcr.io/example");
    let mut folders = Vec::new();
    for (suffix, cloud) in [("", &*digitalocean), ("-on-aws", aws), ("-on-gcp", gcp)] {
        let production = format!("{cloud} --domain example.com --components monitoring,canaries");
        // The module's regions are public.
        let routers = if suffix == "-on-aws" {
            "--set subnet_routers=false"
        } else {
            ""
        };
        if suffix != "-on-gcp" {
            let options = format!(
                "{production},tailscale,{inferadb} --size small {routers} \
                 --image-signer https://github.com/example/sign"
            );
            folders.push((format!("inferadb-production{suffix}"), "prod-nyc1", options));
        }
        folders.push((format!("production{suffix}"), "prod-nyc1", production));
        let options = format!("{cloud} --components monitoring");
        let with_inferadb = format!("{options},{inferadb}");
        folders.push((
            format!("inferadb-trial{suffix}"),
            "trial-nyc1",
            with_inferadb,
        ));
        folders.push((format!("trial{suffix}"), "trial-nyc1", options));
    }
    let mut expected = generate("dev", "dev-local", "--components", "hello.localhost");
    for (folder, cluster, options) in folders {
        let options = format!(
            "--cloud {options} --set alerts.webhook=true --yes \
             --git-url https://git.example.com/deploy.git --admin-cidrs 203.0.113.7/32 \
             --allowed-client-cidrs 203.0.113.7/32"
        );
        for (path, text) in generate(&folder, cluster, &options, "hello.example.com") {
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
