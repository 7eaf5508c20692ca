//! The user's apps, and the versions that they run.

use crate::clients::inventory::Cluster;
use crate::clients::kubernetes::{Kind, Object, kinds};
use crate::health::status::model::{App, Ratio, Workload};
use crate::health::status::snapshot::Snapshot;

pub(super) fn list(cluster: &Cluster, snapshot: &Snapshot) -> Vec<App> {
    let app = |name: &String| {
        let mut workloads = Vec::new();
        for kind in [kinds::DEPLOYMENT, kinds::STATEFUL_SET, kinds::CRON_JOB] {
            let objects = snapshot.objects(kind).iter();
            let own = objects.filter(|object| object.namespace() == Some(name));
            workloads.extend(own.map(|object| workload(kind, object)));
        }
        App {
            name: name.clone(),
            workloads,
        }
    };
    cluster.apps.keys().map(app).collect()
}

fn workload(kind: Kind, object: &Object) -> Workload {
    let is_job = kind == kinds::CRON_JOB;
    let parent = if is_job { "/spec/jobTemplate" } else { "" };
    let containers = object.items(&format!("{parent}/spec/template/spec/containers"));
    let images = containers.iter().map(|container| &container["image"]);
    let count = |pointer| {
        let count = object.number(pointer).unwrap_or_default();
        count.try_into().unwrap_or(usize::MAX)
    };
    Workload {
        name: object.name().to_owned(),
        pods: (!is_job).then(|| Ratio {
            ready: count("/status/readyReplicas"),
            total: count("/spec/replicas"),
        }),
        images: images
            .filter_map(|image| Some(image.as_str()?.to_owned()))
            .collect(),
    }
}
