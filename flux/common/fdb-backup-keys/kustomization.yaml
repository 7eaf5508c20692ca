# Gives FoundationDB's backup tools a static key from the secret store: ../fdb-backup-credentials/README.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - external-secret.yaml
  - pod.yaml
# Copies each part of pod.yaml into the pod templates, whose path differs by kind.
replacements:
  - source: {kind: PodTemplate, name: backup-keys, fieldPath: "template.spec.volumes.[name=backup-keys]"}
    targets:
      - select: {kind: Deployment, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.template.spec.volumes.[name=backup-keys]"]
        options: {create: true}
      - select: {kind: CronJob, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.jobTemplate.spec.template.spec.volumes.[name=backup-keys]"]
        options: {create: true}
  - source: {kind: PodTemplate, name: backup-keys, fieldPath: "template.spec.containers.[name=foundationdb].volumeMounts.[name=backup-keys]"}
    targets:
      - select: {kind: Deployment, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.template.spec.containers.[name=foundationdb].volumeMounts.[name=backup-keys]"]
        options: {create: true}
      - select: {kind: CronJob, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.jobTemplate.spec.template.spec.containers.[name=foundationdb].volumeMounts.[name=backup-keys]"]
        options: {create: true}
  - source: {kind: PodTemplate, name: backup-keys, fieldPath: "template.spec.containers.[name=foundationdb].env.[name=FDB_BLOB_CREDENTIALS]"}
    targets:
      - select: {kind: Deployment, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.template.spec.containers.[name=foundationdb].env.[name=FDB_BLOB_CREDENTIALS]"]
        options: {create: true}
      - select: {kind: CronJob, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.jobTemplate.spec.template.spec.containers.[name=foundationdb].env.[name=FDB_BLOB_CREDENTIALS]"]
        options: {create: true}
