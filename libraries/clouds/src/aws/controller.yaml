# The cloud controller manager. controller.rs replaces the variables.
apiVersion: v1
kind: ServiceAccount
metadata: { name: cloud-controller-manager-aws, namespace: kube-system }
---
# What the controllers of k8s.io/cloud-provider for nodes, their lifecycle and Services request.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: cloud-controller-manager-aws }
rules:
  - { apiGroups: [""], resources: [nodes], verbs: [get, list, watch, patch, update, delete] }
  - { apiGroups: [""], resources: [services], verbs: [get, list, watch, patch, update] }
  - { apiGroups: [""], resources: [nodes/status, services/status], verbs: [patch, update] }
  - { apiGroups: ["", events.k8s.io], resources: [events], verbs: [create, patch, update] }
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create] }
  - { apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [cloud-controller-manager], verbs: [get, update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: cloud-controller-manager-aws }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cloud-controller-manager-aws }
subjects:
  - { kind: ServiceAccount, name: cloud-controller-manager-aws, namespace: kube-system }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: cloud-controller-manager-aws, namespace: kube-system }
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: cloud-controller-manager-aws }
  template:
    metadata:
      labels: { app.kubernetes.io/name: cloud-controller-manager-aws }
      # Unlike a ConfigMap, this restarts the pods when it changes. Without the ID, the controller fails on instances with two
      # cluster tags.
      annotations:
        inferadb.com/cloud-config: |
          [Global]
          KubernetesClusterID = ${CLUSTER_ID}
    spec:
      serviceAccountName: cloud-controller-manager-aws
      priorityClassName: system-cluster-critical
      nodeSelector: { node-role.kubernetes.io/control-plane: "" }
      tolerations: [{ operator: Exists }]
      # Only the host's network reaches the instance metadata, and the controller must run before the CNI and CoreDNS.
      hostNetwork: true
      dnsPolicy: Default
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: cloud-controller-manager-aws
          image: registry.k8s.io/provider-aws/cloud-controller-manager:${VERSION}
          args:
            - --cloud-provider=aws
            - --cloud-config=/etc/aws/cloud-config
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
          volumeMounts: [{ name: config, mountPath: /etc/aws, readOnly: true }]
      volumes:
        - name: config
          downwardAPI:
            items:
              - path: cloud-config
                fieldRef: { fieldPath: "metadata.annotations['inferadb.com/cloud-config']" }
