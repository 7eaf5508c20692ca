# Prepares pods of FoundationDB's backup tools for a bucket. The home adds the credentials: README.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - service-account.yaml
  - pod.yaml
# Copies each part of pod.yaml into the pod templates, whose path differs by kind.
replacements:
  - source: {kind: PodTemplate, name: backup-credentials, fieldPath: "template.spec.serviceAccountName"}
    targets:
      - select: {kind: Deployment, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.template.spec.serviceAccountName"]
        options: {create: true}
      - select: {kind: CronJob, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.jobTemplate.spec.template.spec.serviceAccountName"]
        options: {create: true}
  - source: {kind: PodTemplate, name: backup-credentials, fieldPath: "template.spec.volumes.[name=backup-credentials]"}
    targets:
      - select: {kind: Deployment, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.template.spec.volumes.[name=backup-credentials]"]
        options: {create: true}
      - select: {kind: CronJob, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.jobTemplate.spec.template.spec.volumes.[name=backup-credentials]"]
        options: {create: true}
  - source: {kind: PodTemplate, name: backup-credentials, fieldPath: "template.spec.containers.[name=foundationdb].volumeMounts.[name=backup-credentials]"}
    targets:
      - select: {kind: Deployment, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.template.spec.containers.[name=foundationdb].volumeMounts.[name=backup-credentials]"]
        options: {create: true}
      - select: {kind: CronJob, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.jobTemplate.spec.template.spec.containers.[name=foundationdb].volumeMounts.[name=backup-credentials]"]
        options: {create: true}
  - source: {kind: PodTemplate, name: backup-credentials, fieldPath: "template.spec.initContainers.[name=ca-bundle]"}
    targets:
      - select: {kind: Deployment, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.template.spec.initContainers.[name=ca-bundle]"]
        options: {create: true}
      - select: {kind: CronJob, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.jobTemplate.spec.template.spec.initContainers.[name=ca-bundle]"]
        options: {create: true}
  - source: {kind: PodTemplate, name: backup-credentials, fieldPath: "template.spec.containers.[name=foundationdb].env.[name=FDB_TLS_CA_FILE]"}
    targets:
      - select: {kind: Deployment, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.template.spec.containers.[name=foundationdb].env.[name=FDB_TLS_CA_FILE]"]
        options: {create: true}
      - select: {kind: CronJob, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.jobTemplate.spec.template.spec.containers.[name=foundationdb].env.[name=FDB_TLS_CA_FILE]"]
        options: {create: true}
  - source: {kind: PodTemplate, name: backup-credentials, fieldPath: "template.spec.containers.[name=foundationdb].env.[name=FDB_TLS_VERIFY_PEERS]"}
    targets:
      - select: {kind: Deployment, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.template.spec.containers.[name=foundationdb].env.[name=FDB_TLS_VERIFY_PEERS]"]
        options: {create: true}
      - select: {kind: CronJob, labelSelector: inferadb.com/backup-credentials=true}
        fieldPaths: ["spec.jobTemplate.spec.template.spec.containers.[name=foundationdb].env.[name=FDB_TLS_VERIFY_PEERS]"]
        options: {create: true}
