//! A cluster for tests.

use tf_provider::Value;

use super::{ClusterModel, ControlPlane, Node, WorkerPool};

/// A configured cluster with one control-plane node and two workers.
pub(crate) fn configured() -> ClusterModel {
    ClusterModel {
        id: "production/nyc1/demo".into(),
        name: "demo".into(),
        region_id: "production/aws/us-east-1/nyc1".into(),
        talos_version: "v1.13.9".into(),
        kubernetes_version: "1.35.4".into(),
        disk_encryption: false.into(),
        ingress: false.into(),
        pod_cidr: "10.244.0.0/16".into(),
        service_cidr: "10.96.0.0/12".into(),
        credentials_in_state: true.into(),
        ca_generation: 0.into(),
        unstored_patches: Value::Known(tf_provider::Set::new()),
        secrets_in_state: true.into(),
        deletion_protection: false.into(),
        status: "ready".into(),
        ownership_id: "owner".into(),
        environment: "production".into(),
        account_id: "123456789012".into(),
        provider_type: "aws".into(),
        provider_region: "us-east-1".into(),
        config_contract: "v1.13.9".into(),
        anchor_id: "sg-1".into(),
        drift: Value::Known(Vec::new()),
        endpoint: "https://api.example.com:6443".into(),
        load_balancer_endpoint: "https://api.example.com:6443".into(),
        nodes: Value::Known(
            [
                ("control-plane-0", "a"),
                ("general-0", "a"),
                ("general-1", "b"),
            ]
            .map(node)
            .into(),
        ),
        control_plane: control_plane().into(),
        worker_pool: Value::Known(vec![pool("general", 2)]),
        health_check: Value::Known(Vec::new()),
        ..ClusterModel::default()
    }
}

pub(crate) fn pool(name: &str, count: i64) -> WorkerPool {
    WorkerPool {
        machine: Vec::new().into(),
        name: name.into(),
        count: count.into(),
        machine_type: "large".into(),
        disk_size: 50.into(),
        disk_type: "gp3".into(),
        ..WorkerPool::default()
    }
}

pub(crate) fn control_plane() -> ControlPlane {
    ControlPlane {
        machine: Vec::new().into(),
        count: 1.into(),
        machine_type: "medium".into(),
        disk_size: 50.into(),
        disk_type: "gp3".into(),
        ..ControlPlane::default()
    }
}

fn node((name, zone): (&str, &str)) -> (String, Value<Node>) {
    let node = Node {
        role: Value::Null,
        pool: Value::Null,
        machine_type: "t3.2xlarge".into(),
        zone: zone.into(),
        instance_id: Value::Null,
        private_ip: Value::Null,
        public_ip: Value::Null,
        talos_version: Value::Null,
        schematic_id: Value::Null,
        config: Value::Null,
        reboots: Value::Null,
    };
    (name.to_owned(), node.into())
}
