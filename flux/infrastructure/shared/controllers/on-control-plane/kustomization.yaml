# Root on a node has the tokens of its pods. These controllers can make themselves admins, so they stay off the workers
# (docs/architecture-decisions/security.md).
# Those of optional components say so in their own files.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  # It is an admin.
  - patch: |
      apiVersion: helm.toolkit.fluxcd.io/v2
      kind: HelmRelease
      metadata:
        name: flux-operator
        namespace: flux-system
      spec:
        values:
          nodeSelector:
            node-role.kubernetes.io/control-plane: ""
          tolerations:
            - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
  # They can read every Secret.
  - patch: |
      apiVersion: helm.toolkit.fluxcd.io/v2
      kind: HelmRelease
      metadata:
        name: cert-manager
        namespace: cert-manager
      spec:
        values:
          nodeSelector:
            node-role.kubernetes.io/control-plane: ""
          tolerations:
            - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
          cainjector:
            nodeSelector:
              node-role.kubernetes.io/control-plane: ""
            tolerations:
              - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
  # They can read every Secret.
  - patch: |
      apiVersion: helm.toolkit.fluxcd.io/v2
      kind: HelmRelease
      metadata:
        name: external-secrets
        namespace: external-secrets
      spec:
        values:
          nodeSelector:
            node-role.kubernetes.io/control-plane: ""
          tolerations:
            - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
          certController:
            nodeSelector:
              node-role.kubernetes.io/control-plane: ""
            tolerations:
              - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
  # It can read every Secret.
  - patch: |
      apiVersion: helm.toolkit.fluxcd.io/v2
      kind: HelmRelease
      metadata:
        name: envoy-gateway
        namespace: envoy-gateway-system
      spec:
        values:
          deployment:
            pod:
              nodeSelector:
                node-role.kubernetes.io/control-plane: ""
              tolerations:
                - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
  # The operator can change every Node and its WireGuard key. The chart has the toleration. It restarts once, when Flux
  # adopts the manifests of the machine config.
  - patch: |
      apiVersion: helm.toolkit.fluxcd.io/v2
      kind: HelmRelease
      metadata:
        name: cilium
        namespace: kube-system
      spec:
        values:
          operator:
            replicas: 1 # a second needs another node. Pods and their traffic do not depend on it
            nodeSelector:
              node-role.kubernetes.io/control-plane: ""
  # It can have the cluster's CA sign server certificates.
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: kubelet-serving-cert-approver
        namespace: kubelet-serving-cert-approver
      spec:
        template:
          spec:
            nodeSelector:
              node-role.kubernetes.io/control-plane: ""
