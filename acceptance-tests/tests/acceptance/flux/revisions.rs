//! `inferadb_flux` with a repository that has nothing of ours.

use std::fs;
use std::time::Duration;

use acceptance_macros::acceptance;
use terraform_driver::{Kind, Outcome, Workspace};

use super::live::{Checkout, GIT_PASSWORD, Live, config_map, git, layer, manifests};
use crate::harness::leaks::{assert_files_are_free_of, assert_free_of};
use crate::harness::world::World;

const KEY: &str = "INFERADB_ENCRYPTION_KEY";
const SHOP_PASSWORD: &str = "the-password-of-the-shop";
const SHOP_LAYER: &str = "clusters/a/shop.yaml";

/// A cluster, and a repository with the app `shop`, which has a volume.
pub(super) struct Fleet {
    pub(super) world: World,
    pub(super) workspace: Workspace,
    pub(super) live: Live,
    checkout: Checkout,
    manifests: String,
}

impl Fleet {
    /// Commits the repository, but pushes and applies nothing.
    pub(super) async fn start(kind: Kind) -> Self {
        let world = World::start().await;
        let live = Live::start(&world.cidr(), "dev-local").await;
        let mut workspace = world.workspace(kind, &world.two_nodes(""));
        workspace.allow(Duration::from_mins(10));
        workspace.set("TF_LOG_PROVIDER", "DEBUG");
        workspace.set("TF_VAR_git_password", GIT_PASSWORD);
        workspace.set("TF_VAR_shop_password", SHOP_PASSWORD);
        let checkout = Checkout::new(workspace.path(), true);
        checkout.write(SHOP_LAYER, &layer("shop"));
        checkout.write(
            "clusters/a/own.yaml",
            &config_map("default", "own", "first"),
        );
        checkout.write(
            "apps/shop/page.yaml",
            &config_map("shop", "page", "${VALUE}"),
        );
        checkout.write(
            "apps/shop/data.yaml",
            "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, namespace: shop}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
",
        );
        checkout.commit("apps clusters");
        let fleet = Self {
            world,
            workspace,
            live,
            checkout,
            manifests: manifests(),
        };
        fleet.configure("hello", "");
        fleet
    }

    async fn running(kind: Kind) -> Self {
        let fleet = Self::start(kind).await;
        fleet.checkout.push();
        fleet.apply().await.succeeds();
        fleet
    }

    pub(super) fn configure(&self, value: &str, extra: &str) {
        let (url, manifests) = (&self.checkout.url, &self.manifests);
        let hcl = format!(
            r#"variable "git_password" {{ ephemeral = true }}
            variable "shop_password" {{ ephemeral = true }}
            resource "inferadb_flux" "demo" {{
              cluster_id = inferadb_cluster.demo.id
              url        = "{url}"
              path       = "./clusters/a/"
              values     = {{ VALUE = "{value}" }}
              secrets_wo = {{ for name, values in {{
                "flux-system" = {{ username = "git", password = var.git_password }}
                "shop/env"    = {{ PASSWORD = var.shop_password }}
              }} : name => values if !contains(values(values), "") }}
              {manifests}
              {extra}
            }}"#
        );
        self.workspace.write("flux.tf", &hcl).unwrap();
    }

    /// Commits and pushes a file, and returns the commit.
    pub(super) fn merge(&self, file: &str, text: &str) -> String {
        self.checkout.write(file, text);
        let commit = self.checkout.commit("apps clusters");
        self.checkout.push();
        commit
    }

    pub(super) async fn plan(&self) -> Outcome {
        self.workspace.plan().await.unwrap()
    }

    pub(super) async fn apply(&self) -> Outcome {
        let outcome = self.workspace.apply().await.unwrap();
        let output = outcome.stdout.clone() + &outcome.stderr;
        assert_free_of("the log", output.as_bytes(), &[GIT_PASSWORD, SHOP_PASSWORD]);
        outcome
    }

    pub(super) async fn value(&self, namespace: &str, name: &str) -> String {
        let command = format!("-n {namespace} get configmap {name} -o jsonpath={{.data.VALUE}}");
        self.live.kubectl(&command).await
    }

    async fn revision(&self) -> String {
        let state = self
            .workspace
            .attributes("inferadb_flux.demo")
            .await
            .unwrap();
        state["revision"].as_str().unwrap().to_owned()
    }

    async fn has_the_claim(&self) -> bool {
        let deletion = "-n shop get pvc data -o jsonpath={.metadata.deletionTimestamp}";
        self.live.try_kubectl(deletion).await == Ok(String::new())
    }
}

#[acceptance(digitalocean, needs = "flux-live, flux-installer, schemas, unzip")]
async fn a_folder_reaches_the_cluster_with_its_apply_and_loses_no_data(kind: Kind) {
    let mut fleet = Fleet::start(kind).await;
    fleet.plan().await.fails().says(&["not pushed"]);
    fleet.checkout.push();
    fleet.workspace.set("TF_VAR_git_password", "wrong");
    (fleet.apply().await.fails()).says(&["GitRepository", "authentication required"]);
    fleet.workspace.set("TF_VAR_git_password", GIT_PASSWORD);
    fleet.plan().await.has_changes();
    fleet.workspace.apply_plan().await.unwrap().succeeds();
    assert_files_are_free_of(&fleet.workspace, &[GIT_PASSWORD, SHOP_PASSWORD]);
    assert_eq!(fleet.value("shop", "page").await, "hello");
    let controllers = "-n flux-system get deployments -o jsonpath={..nodeSelector}";
    let selectors = fleet.live.kubectl(controllers).await;
    assert_eq!(selectors.matches("control-plane").count(), 4, "{selectors}");

    apps_deploy_at_the_merge_and_the_folder_with_the_apply(&fleet).await;
    refuses_what_cannot_work(&fleet).await;
    deletes_a_claim_only_by_name(&fleet).await;

    let destroy = [
        "destroy",
        "-json",
        "-auto-approve",
        "-target=inferadb_flux.demo",
    ];
    fleet.workspace.run(&destroy).await.unwrap().succeeds();
    assert_eq!(fleet.value("default", "own").await, "second");
    fleet.world.assert_valid_nodes();
}

async fn apps_deploy_at_the_merge_and_the_folder_with_the_apply(fleet: &Fleet) {
    fleet.merge("apps/shop/new.yaml", &config_map("shop", "new", "merged"));
    fleet.plan().await.is_empty_plan();
    let commit = fleet.merge(
        "clusters/a/own.yaml",
        &config_map("default", "own", "second"),
    );
    fleet.merge("apps/shop/README.md", "Not in the folder.");
    for object in [
        "gitrepository/flux-system",
        "kustomization/flux-system",
        "kustomization/shop",
    ] {
        fleet.live.reconcile(object).await;
    }
    assert_eq!(fleet.value("shop", "new").await, "merged");
    assert_eq!(fleet.value("default", "own").await, "first");

    fleet.configure(
        "again",
        "fixed_values = { VALUE = \"It is on the signs.\" }",
    );
    fleet
        .plan()
        .await
        .fails()
        .says(&["`VALUE` cannot change", "It is on the signs."]);
    fleet.configure("again", "");
    fleet.apply().await.succeeds();
    assert_eq!(fleet.revision().await, commit);
    assert_eq!(fleet.value("default", "own").await, "second");
    assert_eq!(fleet.value("shop", "page").await, "again");
    let sources = fleet
        .live
        .kubectl("-n flux-system get gitrepositories -o name")
        .await;
    assert_eq!(sources.lines().count(), 2, "{sources}");
}

async fn refuses_what_cannot_work(fleet: &Fleet) {
    let directory = &fleet.checkout.path;
    let settings = "clusters/a/settings.yaml";
    fleet.checkout.write(
        settings,
        &config_map("flux-system", "cluster-settings", "other"),
    );
    fleet
        .plan()
        .await
        .fails()
        .says(&["not committed", settings]);
    fleet.checkout.commit("clusters");
    fleet.checkout.push();
    fleet
        .plan()
        .await
        .fails()
        .says(&["disagrees about `VALUE`", "other"]);
    git(directory, "revert --no-edit HEAD");
    fleet.checkout.push();

    git(directory, "switch --detach HEAD~4");
    fleet
        .plan()
        .await
        .fails()
        .says(&["older than the deployed one", "git pull"]);
    git(directory, "switch main");
}

async fn deletes_a_claim_only_by_name(fleet: &Fleet) {
    // An entry that an earlier apply had is a leftover.
    let accept = "accept_data_loss = [\"shop/data\"]";
    fleet.configure("again", accept);
    fleet.apply().await.succeeds();
    fs::remove_file(fleet.checkout.path.join(SHOP_LAYER)).unwrap();
    fleet.checkout.commit("clusters");
    fleet.checkout.push();
    fleet
        .plan()
        .await
        .fails()
        .says(&["deletes data", "an earlier apply had"]);
    git(&fleet.checkout.path, "revert --no-edit HEAD");
    fleet.checkout.push();
    fleet.configure("again", "");
    fleet.apply().await.succeeds();

    git(&fleet.checkout.path, "push origin main:other");
    fleet.configure("again", "branch = \"other\"");
    fleet.plan().await.fails().says(&[accept]);
    fleet.configure("again", "");

    fleet.merge(
        SHOP_LAYER,
        &layer("shop").replace("./apps/shop", "./apps/empty"),
    );
    fleet.plan().await.fails().says(&[accept]);
    fs::remove_file(fleet.checkout.path.join(SHOP_LAYER)).unwrap();
    fleet.checkout.commit("clusters");
    fleet.checkout.push();
    fleet
        .apply()
        .await
        .fails()
        .says(&[accept, "flux-system/shop"]);
    assert!(fleet.has_the_claim().await);
    fleet.configure("again", accept);
    fleet.apply().await.succeeds();
    let gone = "-n shop wait pvc/data --for=delete --timeout=5m";
    fleet.live.kubectl(gone).await;
}

#[acceptance(
    digitalocean,
    opentofu,
    slow,
    needs = "flux-live, flux-installer, schemas"
)]
async fn a_broken_revision_fails_until_it_is_mended(kind: Kind) {
    let fleet = Fleet::running(kind).await;
    fleet.merge("clusters/a/wiki.yaml", &layer("wiki"));
    for _ in 0..2 {
        (fleet.apply().await.fails()).says(&["flux-system/wiki", "path not found"]);
    }
    // After a failure, the state does not know what the cluster runs.
    fleet.merge(
        SHOP_LAYER,
        &(layer("shop") + "  targetNamespace: default\n"),
    );
    fleet.apply().await.fails().says(&["deletes data"]);
    fleet.merge(SHOP_LAYER, &layer("shop"));
    fleet.merge(
        "apps/wiki/page.yaml",
        &config_map("default", "wiki", "mended"),
    );
    fleet.apply().await.succeeds();
    assert_eq!(fleet.value("default", "wiki").await, "mended");

    // An app that its team has broken blocks no other change.
    fleet.merge("apps/wiki/page.yaml", "kind: [");
    for object in ["gitrepository/flux-system", "kustomization/wiki"] {
        fleet.live.reconcile(object).await;
    }
    fleet.configure("again", "");
    fleet
        .apply()
        .await
        .succeeds()
        .warns(&["failed before", "flux-system/wiki"]);

    // A wait that times out names the pod.
    fleet.checkout.write(
        "apps/large/pod.yaml",
        "apiVersion: v1
kind: Pod
metadata: {name: large, namespace: kube-system}
spec: {containers: [{name: a, image: a, resources: {requests: {cpu: '1000'}}}]}
",
    );
    fleet.merge(
        "clusters/a/large.yaml",
        &(layer("large") + "  wait: true\n"),
    );
    fleet.configure("again", "timeouts { update = \"40s\" }");
    (fleet.apply().await.fails()).says(&[
        "flux-system/large",
        "kube-system/large",
        "Insufficient cpu",
    ]);
}

#[acceptance(digitalocean, slow, needs = "flux-live, flux-installer, schemas")]
async fn repairs_drift_and_rotates_secrets(kind: Kind) {
    let mut fleet = Fleet::running(kind).await;
    for change in [
        "-n shop delete secret env",
        "-n flux-system delete deployment helm-controller",
        "-n flux-system delete gitrepository flux-system",
        r#"-n flux-system patch configmap cluster-settings -p {"data":{"VALUE":"edited"}}"#,
    ] {
        fleet.live.kubectl(change).await;
        fleet.plan().await.has_changes();
        fleet.apply().await.succeeds();
        fleet.plan().await.is_empty_plan();
    }
    assert_eq!(fleet.value("shop", "page").await, "hello");

    fleet.live.kubectl(r#"-n flux-system patch kustomization flux-system --type=merge -p {"spec":{"suspend":true}}"#).await;
    fleet.configure("again", "");
    fleet
        .apply()
        .await
        .fails()
        .says(&["suspended", "Nothing was changed"]);
    fleet.live.kubectl(r#"-n flux-system patch kustomization flux-system --type=merge -p {"spec":{"suspend":false}}"#).await;

    // A forgotten variable deletes nothing. A new version does.
    fleet.workspace.set("TF_VAR_shop_password", "");
    fleet.apply().await.succeeds();
    fleet.live.kubectl("-n shop get secret env").await;
    fleet.configure("again", "secrets_wo_version = 2");
    fleet.apply().await.succeeds();
    assert!(
        fleet
            .live
            .try_kubectl("-n shop get secret env")
            .await
            .is_err()
    );
    fleet.plan().await.is_empty_plan();
}

#[acceptance(digitalocean, slow, needs = "flux-live, flux-installer, schemas")]
async fn a_bootstrapped_repository_adopts_flux(kind: Kind) {
    let fleet = Fleet::start(kind).await;
    let url = &fleet.checkout.url;
    let sync = format!(
        "apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {{name: flux-system, namespace: flux-system}}
spec: {{url: '{url}', ref: {{branch: main}}, interval: 2m, secretRef: {{name: flux-system}}}}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {{name: flux-system, namespace: flux-system}}
spec: {{path: ./clusters/a, prune: true, interval: 7m, sourceRef: {{kind: GitRepository, name: flux-system}}}}
"
    );
    fleet.merge("clusters/a/flux-system/gotk-sync.yaml", &sync);
    fleet
        .plan()
        .await
        .fails()
        .says(&["gotk-sync.yaml", "follow_branch = true"]);
    fleet.configure("hello", "follow_branch = true");
    fleet.apply().await.succeeds();
    fleet.plan().await.is_empty_plan();
    fleet.configure("again", "follow_branch = true");
    fleet.apply().await.succeeds();
    assert_eq!(fleet.value("shop", "page").await, "again");
    let interval = "-n flux-system get kustomization flux-system -o jsonpath={.spec.interval}";
    assert_eq!(fleet.live.kubectl(interval).await, "7m");
}

#[acceptance(digitalocean, slow, needs = "flux-live, flux-installer, schemas")]
async fn the_next_apply_finishes_one_that_was_killed_at_any_write(kind: Kind) {
    let fleet = Fleet::start(kind).await;
    fleet.checkout.push();
    // Each attempt gets further. Most writes of the installation are alike, so some are skipped.
    let mut kills = 0;
    for number in [0, 1, 12, 24].into_iter().chain(0..40) {
        if !fleet.live.kill_at_write(&fleet.workspace, number).await {
            break;
        }
        kills += 1;
    }
    assert!(kills > 15, "{kills}");
    assert_eq!(fleet.value("shop", "page").await, "hello");
    fleet.plan().await.is_empty_plan();

    for number in 0..40 {
        let value = format!("v{number}");
        fleet.merge("clusters/a/own.yaml", &config_map("default", "own", &value));
        fleet.configure(&value, "");
        let was_killed = fleet.live.kill_at_write(&fleet.workspace, number).await;
        fleet.apply().await.succeeds();
        assert_eq!(fleet.value("default", "own").await, value);
        assert_eq!(fleet.value("shop", "page").await, value);
        assert!(fleet.has_the_claim().await);
        if !was_killed {
            break;
        }
    }
    fleet.plan().await.is_empty_plan();
}

#[acceptance(digitalocean, slow, needs = "flux-live, flux-installer, schemas")]
async fn a_read_only_plan_is_complete_and_its_apply_checks_the_data(kind: Kind) {
    let mut fleet = Fleet::running(kind).await;
    let exports = fleet.workspace.exports();
    let key = exports.iter().find(|(name, _)| name == KEY).unwrap();
    let commit = fleet.merge(
        "clusters/a/own.yaml",
        &config_map("default", "own", "second"),
    );
    fleet.workspace.unset(KEY);
    fleet
        .plan()
        .await
        .has_changes()
        .warns(&["not checked for drift"]);
    fleet.workspace.set(KEY, &key.1);
    fleet.workspace.apply_plan().await.unwrap().succeeds();
    assert_eq!(fleet.revision().await, commit);
    assert_eq!(fleet.value("default", "own").await, "second");

    fleet.merge(SHOP_LAYER, "# Nothing is left.\n");
    fleet.workspace.unset(KEY);
    fleet.plan().await.has_changes().warns(&["may delete data"]);
    fleet.workspace.set(KEY, &key.1);
    (fleet.workspace.apply_plan().await.unwrap().fails()).says(&["deletes data", "shop/data"]);
    assert!(fleet.has_the_claim().await);
}

#[acceptance(digitalocean, slow, needs = "flux-live, flux-installer, schemas")]
async fn a_broken_revision_stops_in_the_first_region_however_often_it_is_applied(kind: Kind) {
    let fleet = Fleet::start(kind).await;
    let network: ipnet::Ipv4Net = fleet.world.cidr().parse().unwrap();
    let halves: Vec<_> = network.subnets(network.prefix_len() + 1).unwrap().collect();
    let second = Live::start(&halves[1].to_string(), "dev-local").await;
    let each = |file: &str| fs::read_to_string(fleet.workspace.path().join(file)).unwrap();
    let regions = format!(
        "for_each = {{ nyc1 = \"{}\", sfo1 = \"{}\" }}",
        halves[0], halves[1]
    );
    let hcl = (each("main.tf") + &each("flux.tf"))
        .replace("= \"nyc1\"", "= each.key")
        .replace(&format!("\"{network}\""), "each.value")
        .replace("= \"demo\"", "= each.key")
        .replace("nyc1.id", "nyc1[each.key].id")
        .replace("demo.id", "demo[each.key].id")
        .replace("\"nyc1\" {", &format!("\"nyc1\" {{\n{regions}"))
        .replace("\"demo\" {", &format!("\"demo\" {{\n{regions}"));
    fleet.workspace.write("main.tf", &hcl).unwrap();
    fleet.workspace.write("flux.tf", "").unwrap();
    fleet.checkout.push();
    fleet.apply().await.succeeds();

    let deployed = async || {
        let layer = "-n flux-system get kustomization wiki";
        let answers = [
            fleet.live.try_kubectl(layer).await,
            second.try_kubectl(layer).await,
        ];
        answers.iter().flatten().count()
    };
    fleet.merge("clusters/a/wiki.yaml", &layer("wiki"));
    for _ in 0..3 {
        fleet.apply().await.fails().says(&["did not start"]);
        assert_eq!(deployed().await, 1);
    }
    fleet.merge(
        "apps/wiki/page.yaml",
        &config_map("default", "wiki", "mended"),
    );
    fleet.apply().await.succeeds();
    assert_eq!(deployed().await, 2);
}
