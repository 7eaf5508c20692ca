# The cloud controller manager. controller.rs replaces the variables.
apiVersion: v1
kind: ServiceAccount
metadata: { name: cloud-controller-manager-gcp, namespace: kube-system }
---
# What the controllers of k8s.io/cloud-provider for nodes and their lifecycle request.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: cloud-controller-manager-gcp }
rules:
  - { apiGroups: [""], resources: [nodes], verbs: [get, list, watch, patch, update, delete] }
  - { apiGroups: [""], resources: [nodes/status], verbs: [patch, update] }
  - { apiGroups: ["", events.k8s.io], resources: [events], verbs: [create, patch, update] }
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create] }
  - { apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [cloud-controller-manager], verbs: [get, update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: cloud-controller-manager-gcp }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cloud-controller-manager-gcp }
subjects:
  - { kind: ServiceAccount, name: cloud-controller-manager-gcp, namespace: kube-system }
---
# It watches the ConfigMap `ingress-uid`, whichever controllers run.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: cloud-controller-manager-gcp, namespace: kube-system }
rules:
  - { apiGroups: [""], resources: [configmaps], resourceNames: [ingress-uid], verbs: [get, list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: cloud-controller-manager-gcp, namespace: kube-system }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: cloud-controller-manager-gcp }
subjects:
  - { kind: ServiceAccount, name: cloud-controller-manager-gcp, namespace: kube-system }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: cloud-controller-manager-gcp, namespace: kube-system }
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: cloud-controller-manager-gcp }
  template:
    metadata:
      labels: { app.kubernetes.io/name: cloud-controller-manager-gcp }
      # Unlike a ConfigMap, this restarts the pods when it changes. Without `multizone`, it would delete the nodes
      # of other zones.
      annotations:
        inferadb.com/cloud-config: |
          [Global]
          multizone = true
    spec:
      serviceAccountName: cloud-controller-manager-gcp
      priorityClassName: system-cluster-critical
      nodeSelector: { node-role.kubernetes.io/control-plane: "" }
      tolerations: [{ operator: Exists }]
      # Only the host's network reaches the instance metadata, and the controller must run before the CNI and CoreDNS.
      hostNetwork: true
      dnsPolicy: Default
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: cloud-controller-manager-gcp
          image: registry.k8s.io/cloud-provider-gcp/cloud-controller-manager:${VERSION}
          args:
            - --cloud-provider=gce
            - --cloud-config=/etc/gcp/cloud-config
            # Services would get passthrough load balancers, which do not work with Talos.
            - --controllers=cloud-node,cloud-node-lifecycle
            - --configure-cloud-routes=false
            - --secure-port=0
            - --v=2
          # The API server of the same node.
          env:
            - { name: KUBERNETES_SERVICE_HOST, value: localhost }
            - { name: KUBERNETES_SERVICE_PORT, value: "6443" }
          resources:
            requests: { cpu: 50m, memory: 64Mi }
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: config, mountPath: /etc/gcp, readOnly: true }]
      volumes:
        - name: config
          downwardAPI:
            items:
              - path: cloud-config
                fieldRef: { fieldPath: "metadata.annotations['inferadb.com/cloud-config']" }
