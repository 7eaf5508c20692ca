# Audit policy of kube-apiserver. Talos keeps the log on the node for 30 days. The first matching rule applies.
cluster:
  apiServer:
    auditPolicy:
      apiVersion: audit.k8s.io/v1
      kind: Policy
      omitStages: [RequestReceived]
      rules:
        # Health checks, leases and events.
        - level: None
          nonResourceURLs: ["/healthz*", "/livez*", "/readyz*", "/version", "/metrics", "/openapi/*"]
        - level: None
          resources:
            - group: coordination.k8s.io
              resources: [leases]
            - group: ""
              resources: [events]
            - group: events.k8s.io
              resources: [events]
        # Access to secrets and tokens, without their content.
        - level: Metadata
          resources:
            - group: ""
              resources: [secrets, configmaps, serviceaccounts/token]
            - group: authentication.k8s.io
              resources: [tokenreviews]
            - group: external-secrets.io
        # Definitions, without their content. Flux sends each of them every hour, and some have hundreds of kilobytes.
        - level: Metadata
          resources:
            - group: apiextensions.k8s.io
        # Reads by control-plane components and kubelets.
        - level: None
          users: ["system:kube-scheduler", "system:kube-controller-manager", "system:apiserver"]
          verbs: [get, list, watch]
        - level: None
          userGroups: ["system:nodes"]
          verbs: [get, list, watch]
        # Access to containers, with the command.
        - level: Request
          resources:
            - group: ""
              resources: [pods/exec, pods/attach, pods/portforward, pods/proxy, pods/ephemeralcontainers, services/proxy, nodes/proxy]
        # Changes to permissions, admission and network policies, with request and response.
        - level: RequestResponse
          verbs: [create, update, patch, delete, deletecollection]
          resources:
            - group: rbac.authorization.k8s.io
            - group: admissionregistration.k8s.io
            - group: apiregistration.k8s.io
            - group: certificates.k8s.io
            - group: cilium.io
            - group: kyverno.io
            - group: networking.k8s.io
            - group: policies.kyverno.io
        - level: Request
          verbs: [create, update, patch, delete, deletecollection]
        - level: Metadata
