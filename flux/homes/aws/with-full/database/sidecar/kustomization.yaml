# Gives FoundationDB's backup tools a credentials file with the session of an IAM role: common/fdb-backup-credentials/README.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - pod.yaml
configMapGenerator:
  - name: backup-credentials-script
    namespace: inferadb
    files:
      - refresh.sh
    options:
      annotations:
        kustomize.toolkit.fluxcd.io/substitute: disabled
# Copies each part of pod.yaml into the pod templates, whose path differs by kind.
replacements:
  - source: {kind: PodTemplate, name: backup-session, fieldPath: "template.metadata.labels.[inferadb.com/iam-role]"}
    targets:
      - select: {kind: Deployment, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.template.metadata.labels.[inferadb.com/iam-role]"]
        options: {create: true}
      - select: {kind: CronJob, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.jobTemplate.spec.template.metadata.labels.[inferadb.com/iam-role]"]
        options: {create: true}
  - source: {kind: PodTemplate, name: backup-session, fieldPath: "template.spec.initContainers.[name=backup-credentials]"}
    targets:
      - select: {kind: Deployment, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.template.spec.initContainers.[name=backup-credentials]"]
        options: {create: true}
      - select: {kind: CronJob, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.jobTemplate.spec.template.spec.initContainers.[name=backup-credentials]"]
        options: {create: true}
  - source: {kind: PodTemplate, name: backup-session, fieldPath: "template.spec.volumes.[name=refresh-script]"}
    targets:
      - select: {kind: Deployment, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.template.spec.volumes.[name=refresh-script]"]
        options: {create: true}
      - select: {kind: CronJob, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.jobTemplate.spec.template.spec.volumes.[name=refresh-script]"]
        options: {create: true}
  - source: {kind: PodTemplate, name: backup-session, fieldPath: "template.spec.containers.[name=foundationdb].env.[name=FDB_BLOB_CREDENTIALS]"}
    targets:
      - select: {kind: Deployment, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.template.spec.containers.[name=foundationdb].env.[name=FDB_BLOB_CREDENTIALS]"]
        options: {create: true}
      - select: {kind: CronJob, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.jobTemplate.spec.template.spec.containers.[name=foundationdb].env.[name=FDB_BLOB_CREDENTIALS]"]
        options: {create: true}
