//! Which objects hold data.

use inferadb_go_compat::yaml::Kind;

use super::pruning::prunes_when_deleted;
use crate::commands::diff::side::Side;
use crate::error::Result;
use crate::kubernetes::object::{FLUX_KUSTOMIZE_GROUP, FLUX_OPERATOR_GROUP, Object};
use crate::repository::settings_file;
use crate::repository::tree::Tree;

/// Kinds whose data is deleted with them, as `KIND.GROUP`.
const CERTAIN: [&str; 14] = [
    "Namespace",
    "PersistentVolume",
    "PersistentVolumeClaim",
    "CustomResourceDefinition.apiextensions.k8s.io",
    "FoundationDBCluster.apps.foundationdb.org",
    "Cluster.postgresql.cnpg.io",
    "PostgresCluster.postgres-operator.crunchydata.com",
    "postgresql.acid.zalan.do",
    "Elasticsearch.elasticsearch.k8s.elastic.co",
    "RabbitmqCluster.rabbitmq.com",
    "CassandraDatacenter.cassandra.datastax.com",
    "K8ssandraCluster.k8ssandra.io",
    "Volume.longhorn.io",
    "ObjectBucketClaim.objectbucket.io",
];

/// Kinds whose data goes or stays depending on their settings, their operator's or their cloud's.
/// `*` is any kind of a group.
const POSSIBLE: [&str; 48] = [
    "*.apps.foundationdb.org",
    "Database.postgresql.cnpg.io",
    "SGCluster.stackgres.io",
    "SGShardedCluster.stackgres.io",
    "PerconaPGCluster.pgv2.percona.com",
    "PerconaServerMongoDB.psmdb.percona.com",
    "PerconaServerMySQL.ps.percona.com",
    "PerconaXtraDBCluster.pxc.percona.com",
    "InnoDBCluster.mysql.oracle.com",
    "MySQLCluster.moco.cybozu.com",
    "MariaDB.k8s.mariadb.com",
    "Database.k8s.mariadb.com",
    "VitessCluster.planetscale.com",
    "TidbCluster.pingcap.com",
    "CrdbCluster.crdb.cockroachlabs.com",
    "MongoDB.mongodb.com",
    "MongoDBCommunity.mongodbcommunity.mongodb.com",
    "CouchbaseCluster.couchbase.com",
    "ScyllaCluster.scylla.scylladb.com",
    "ClickHouseInstallation.clickhouse.altinity.com",
    "OpenSearchCluster.opensearch.opster.io",
    "*.redis.redis.opstreelabs.in",
    "RedisFailover.databases.spotahome.com",
    "RedisEnterpriseCluster.app.redislabs.com",
    "Dragonfly.dragonflydb.io",
    "Kafka.kafka.strimzi.io",
    "KafkaNodePool.kafka.strimzi.io",
    "KafkaTopic.kafka.strimzi.io",
    "Redpanda.cluster.redpanda.com",
    "Cluster.apps.kubeblocks.io",
    "*.kubedb.com",
    "Tenant.minio.min.io",
    "CephCluster.ceph.rook.io",
    "CephBlockPool.ceph.rook.io",
    "CephFilesystem.ceph.rook.io",
    "CephObjectStore.ceph.rook.io",
    "VolumeSnapshot.snapshot.storage.k8s.io",
    "VolumeSnapshotContent.snapshot.storage.k8s.io",
    "VirtualMachine.kubevirt.io",
    "DataVolume.cdi.kubevirt.io",
    "DBInstance.rds.services.k8s.aws",
    "DBCluster.rds.services.k8s.aws",
    "Bucket.s3.services.k8s.aws",
    "Table.dynamodb.services.k8s.aws",
    "SQLInstance.sql.cnrm.cloud.google.com",
    "FlexibleServer.dbforpostgresql.azure.com",
    "StorageAccount.storage.azure.com",
    "ResourceGroup.resources.azure.com",
];

/// Whether data is lost if an object is deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DataLoss {
    None,
    /// Depends on other objects: Kubernetes keeps the claims of a StatefulSet by default, and a
    /// Helm release can contain anything.
    Possible,
    Certain,
}

/// The fleet's own kinds that hold data, as `KIND.GROUP`.
pub(in crate::commands::diff) struct DataKinds(Vec<String>);

impl DataKinds {
    /// Reads the settings of both revisions, so that a change cannot hide its own warning. Only the
    /// new ones must be valid.
    pub(in crate::commands::diff) fn read(old: &Tree, new: &Tree) -> Result<Self> {
        Ok(DataKinds(
            [read_kinds(old).unwrap_or_default(), read_kinds(new)?].concat(),
        ))
    }

    pub(super) fn loss(&self, object: &Object) -> DataLoss {
        let is = |name: &str| {
            let (kind, group) = name.split_once('.').unwrap_or((name, ""));
            group == object.group() && (kind == "*" || kind.eq_ignore_ascii_case(object.kind()))
        };
        let spec = &object.0["spec"];
        match (object.group(), object.kind()) {
            _ if CERTAIN.into_iter().any(is) || self.0.iter().any(|name| is(name)) => {
                DataLoss::Certain
            }
            ("apps", "StatefulSet") if deletes_claims(object, "whenDeleted") => DataLoss::Certain,
            (FLUX_KUSTOMIZE_GROUP, "Kustomization") if prunes_when_deleted(spec) => {
                DataLoss::Possible
            }
            (FLUX_OPERATOR_GROUP, "ResourceSet") if only_templates_a_config_map(spec) => {
                DataLoss::None
            }
            ("apps", "StatefulSet") | (FLUX_OPERATOR_GROUP, "ResourceSet") => DataLoss::Possible,
            _ if object.is_helm_release() && spec["suspend"] != true => DataLoss::Possible,
            _ if POSSIBLE.into_iter().any(is) => DataLoss::Possible,
            _ => DataLoss::None,
        }
    }
}

/// The inputs of a ResourceSet can be unknown, so only its text says which kinds it applies.
fn only_templates_a_config_map(spec: &serde_json::Value) -> bool {
    let template = spec["resourcesTemplate"].as_str().unwrap_or_default();
    spec["resources"].is_null()
        && spec["steps"].is_null()
        && template.starts_with("apiVersion: v1\nkind: ConfigMap\n")
        && !template.contains("---")
}

fn read_kinds(tree: &Tree) -> Result<Vec<String>> {
    const EXPECTED: &str =
        "`data-kinds` must be a list of `KIND.GROUP`, such as `[Database.example.com]`";
    let settings = settings_file::read(tree)?;
    let Some(list) = settings.at(&["data-kinds"]) else {
        return Ok(Vec::new());
    };
    if !matches!(list.kind, Kind::List(_) | Kind::Null) {
        return Err(settings_file::invalid(list.line, EXPECTED));
    }
    let is_name = |name: &&str| !name.split('.').any(str::is_empty) && !name.contains(['/', ' ']);
    let names = list.items().iter().map(|item| {
        item.text()
            .filter(is_name)
            .ok_or_else(|| settings_file::invalid(item.line, EXPECTED))
    });
    names.map(|name| name.map(str::to_owned)).collect()
}

/// Whether an object is a volume or a claim whose storage outlives it, by the policy in the
/// repository.
pub(super) fn is_retained(object: &Object, before: &Side<'_>, after: &Side<'_>) -> bool {
    const VOLUME_POLICY: &str = "persistentVolumeReclaimPolicy";
    let retains = |volume: &Object| {
        volume.0["spec"][VOLUME_POLICY]
            .as_str()
            .is_none_or(|policy| policy == "Retain")
    };
    if object.is("", "PersistentVolume") {
        return retains(object);
    }
    if !object.is("", "PersistentVolumeClaim") {
        return false;
    }
    if let Some(volume) = before.volume_of(object) {
        // The change can also replace the policy.
        return retains(volume) && after.volume_of(object).is_none_or(retains);
    }
    let class = before.class_of(object);
    object.0["spec"]["volumeName"].is_null()
        && class.is_some_and(|class| class.0["reclaimPolicy"] == "Retain")
}

/// Whether an update removes pods of a StatefulSet together with their claims.
pub(super) fn loses_claims(old: &Object, new: &Object) -> bool {
    let replicas = |object: &Object| object.0["spec"]["replicas"].as_u64().unwrap_or(1);
    new.is("apps", "StatefulSet")
        && deletes_claims(new, "whenScaled")
        && replicas(new) < replicas(old)
}

fn deletes_claims(set: &Object, when: &str) -> bool {
    let spec = &set.0["spec"];
    spec["persistentVolumeClaimRetentionPolicy"][when] == "Delete"
        && spec["volumeClaimTemplates"][0].is_object()
}
