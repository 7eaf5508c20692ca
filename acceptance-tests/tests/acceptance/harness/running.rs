//! A running cluster whose configuration a test changes step by step.

use sandbox::kube_api::{KubeCluster, PodKind};
use serde_json::Value as Json;
use terraform_driver::{Kind, Outcome, Workspace};
use test_support::versions::{PREVIOUS_KUBERNETES, PREVIOUS_TALOS};

use super::assertions::cluster;
use super::configuration::{Cluster, Configuration};
use super::world::World;

pub(crate) struct Running {
    pub(crate) workspace: Workspace,
    pub(crate) world: World,
    /// The attributes after the creation.
    pub(crate) created: Json,
    configuration: Configuration,
}

impl Running {
    /// Creates a cluster, by default with one control-plane node, two workers and the previous
    /// versions.
    pub(crate) async fn create(kind: Kind, change: impl FnOnce(&mut Cluster)) -> Self {
        Self::create_in(World::start().await, kind, change).await
    }

    pub(crate) async fn create_in(
        world: World,
        kind: Kind,
        change: impl FnOnce(&mut Cluster),
    ) -> Self {
        let configuration = world
            .cluster()
            .with(|it| it.provider_extra = world.image_factory_setting())
            .with_cluster(|it| {
                it.control_plane = 1;
                it.talos_version = PREVIOUS_TALOS.into();
                it.kubernetes_version = PREVIOUS_KUBERNETES.into();
                change(it);
            });
        let workspace = world.workspace(kind, &configuration);
        workspace.apply().await.unwrap().succeeds();
        let created = cluster(&workspace).await;
        Self {
            workspace,
            world,
            created,
            configuration,
        }
    }

    /// Writes the original configuration with this change.
    pub(crate) fn configure(&self, change: impl FnOnce(&mut Cluster)) -> &Self {
        let hcl = self.configuration.clone().with_cluster(change).hcl();
        self.workspace.write("main.tf", &hcl).unwrap();
        self
    }

    pub(crate) async fn plan(&self) -> Outcome {
        self.workspace.plan().await.unwrap()
    }

    pub(crate) async fn apply(&self) -> Outcome {
        self.workspace.apply().await.unwrap()
    }

    /// Returns the ID of a node's first instance.
    pub(crate) fn instance(&self, node: &str) -> &str {
        self.created["nodes"][node]["instance_id"].as_str().unwrap()
    }

    /// Calls a function with the cluster's objects, and the Kubernetes name of an instance.
    pub(crate) fn on<T>(&self, instance: &str, call: impl FnOnce(&KubeCluster, &str) -> T) -> T {
        self.world
            .nodes()
            .unwrap()
            .with_kubernetes(instance, call)
            .unwrap()
    }

    pub(crate) fn kubernetes_name(&self, node: &str) -> String {
        self.on(self.instance(node), |_, name| name.to_owned())
    }

    /// Starts a pod whose budget `default/app-web` allows no disruption.
    pub(crate) fn protect_pod_on(&self, instance: &str) {
        self.on(instance, |kubernetes, node| {
            let labels = || [("app".to_owned(), "web".to_owned())].into();
            kubernetes.add_pod("default", "web", node, PodKind::Plain, labels());
            kubernetes.add_disruption_budget("default", labels(), 0);
        });
    }
}
