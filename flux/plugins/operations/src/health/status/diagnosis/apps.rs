//! The user's apps, and the versions that they run.

use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{built_in, kinds};
use crate::health::status::model::{App, Ratio, Workload};
use crate::health::status::snapshot::Snapshot;

pub(super) fn list(cluster: &Cluster, snapshot: &Snapshot) -> Vec<App> {
    let app = |name: &String| {
        let own = snapshot.workloads.iter().filter(|workload| {
            workload.namespace() == Some(name) && workload.status.kind != kinds::DAEMON_SET
        });
        App {
            name: name.clone(),
            workloads: own.map(summary).collect(),
        }
    };
    cluster.apps.keys().map(app).collect()
}

fn summary(workload: &built_in::Workload) -> Workload {
    let containers = workload.spec.containers.iter();
    let images = containers.filter_map(|container| container.image.clone());
    Workload {
        name: workload.name().to_owned(),
        pods: workload.status.runs.is_none().then_some(Ratio {
            ready: workload.status.ready,
            total: workload.status.desired,
        }),
        images: images.collect(),
    }
}
