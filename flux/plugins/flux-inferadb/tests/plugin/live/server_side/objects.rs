//! All objects of all clusters.

use super::definitions::{Definitions, preferred};
use super::dry_run::DryRun;
use super::server::ApiServer;
use super::{cluster, pod_templates};

#[test]
#[ignore = "needs kustomize, charts, schemas, etcd, kube-apiserver, kubectl"]
fn an_api_server_accepts_all_objects_and_pods() {
    let clusters = cluster::all();
    let definitions = Definitions::used_by(&clusters);
    let mut rejected = Vec::new();
    for cluster in &clusters {
        let server = ApiServer::start(&cluster.pod_security(), &definitions);
        assert_eq!(
            server.api.get("/version").body["gitVersion"],
            format!("v{}", preferred("kubernetes"))
        );
        let dry_run = DryRun::prepare(&server.api, &cluster.objects);
        let pods: Vec<_> = cluster
            .objects
            .iter()
            .filter_map(pod_templates::pod)
            .collect();
        let objects = dry_run.apply(&cluster.objects);
        let created = dry_run.create(&pods);
        println!(
            "{}: accepted {} of {} objects and {} of {} pods",
            cluster.name,
            cluster.objects.len() - objects.len(),
            cluster.objects.len(),
            pods.len() - created.len(),
            pods.len(),
        );
        assert!(
            cluster.objects.len() > 20 && !pods.is_empty(),
            "{}: too few objects",
            cluster.name
        );
        rejected.extend(
            objects
                .iter()
                .chain(&created)
                .map(|rejection| format!("{}: {rejection}", cluster.name)),
        );
    }
    assert!(
        rejected.is_empty(),
        "{} rejected:\n{}",
        rejected.len(),
        rejected.join("\n")
    );
}
