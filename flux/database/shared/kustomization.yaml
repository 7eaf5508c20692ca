# What staging and production add: dedicated nodes, backups, and the fencing.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
  - alerts.yaml
  - backup.yaml
  - backup-alerts.yaml
  - backup-check.yaml
  - backup-expiry.yaml
  - backup-network-policies.yaml
  - disruption-budgets.yaml
  - drain-guard.yaml
  - epoch-exchange.yaml
  - holder.yaml
  - region-gate-access.yaml
  - region-gate-alerts.yaml
  - restore-test.yaml
  - status-access.yaml
components:
  - ../../common/fdb-agent
  - ../../common/fdb-backup-credentials
replicas:
  - name: fdb-status # the heartbeat must survive the loss of a zone
    count: 2
patches:
  - path: resources.yaml
    target:
      kind: FoundationDBCluster
  # Replaces the service account of the component.
  - target:
      kind: CronJob
      name: fdb-backup-expiry
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/serviceAccountName
        value: fdb-expiry
  - path: cluster.yaml
  - path: epoch-container.yaml
    target:
      kind: Deployment
      name: fdb-status
  - path: region-gate.yaml
  - path: status.yaml
