# Audit policy of kube-apiserver: logs changes without their content. Production logs more.
cluster:
  apiServer:
    auditPolicy:
      apiVersion: audit.k8s.io/v1
      kind: Policy
      omitStages: [RequestReceived]
      rules:
        - level: None
          verbs: [get, list, watch]
        - level: None
          resources:
            - group: coordination.k8s.io
              resources: [leases]
            - group: ""
              resources: [events]
            - group: events.k8s.io
              resources: [events]
        - level: Metadata
