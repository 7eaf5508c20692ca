# The cloud controller manager. controller.rs replaces the variables.
apiVersion: v1
kind: ServiceAccount
metadata: { name: cloud-controller-manager-digitalocean, namespace: kube-system }
---
# What the controllers of k8s.io/cloud-provider for nodes and their lifecycle request.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: cloud-controller-manager-digitalocean }
rules:
  - { apiGroups: [""], resources: [nodes], verbs: [get, list, watch, patch, update, delete] }
  # It waits for this list at its start.
  - { apiGroups: [""], resources: [services], verbs: [list, watch] }
  - { apiGroups: [""], resources: [nodes/status], verbs: [patch, update] }
  - { apiGroups: ["", events.k8s.io], resources: [events], verbs: [create, patch, update] }
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create] }
  - { apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [cloud-controller-manager], verbs: [get, update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: cloud-controller-manager-digitalocean }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cloud-controller-manager-digitalocean }
subjects:
  - { kind: ServiceAccount, name: cloud-controller-manager-digitalocean, namespace: kube-system }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: cloud-controller-manager-digitalocean, namespace: kube-system }
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: cloud-controller-manager-digitalocean }
  template:
    metadata:
      labels: { app.kubernetes.io/name: cloud-controller-manager-digitalocean }
    spec:
      serviceAccountName: cloud-controller-manager-digitalocean
      priorityClassName: system-cluster-critical
      nodeSelector: { node-role.kubernetes.io/control-plane: "" }
      tolerations: [{ operator: Exists }]
      # Only the host's network reaches the instance metadata, and the controller must run before the CNI and CoreDNS.
      hostNetwork: true
      dnsPolicy: Default
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: cloud-controller-manager-digitalocean
          image: docker.io/digitalocean/digitalocean-cloud-controller-manager:${VERSION}
          command: [/bin/digitalocean-cloud-controller-manager]
          args:
            # No load balancers for Services: their default type does not work with Talos, and the firewall would block them.
            - --controllers=cloud-node-controller,cloud-node-lifecycle-controller
            # It makes two calls for each node that is not ready, and a token has 5,000 an hour.
            - --node-monitor-period=30s
            - --secure-port=0
            - --v=2
          env:
            - { name: DO_ACCESS_TOKEN, valueFrom: { secretKeyRef: { name: digitalocean, key: access-token } } }
            # Otherwise, it tries port 80 of all addresses.
            - { name: METRICS_ADDR, value: "127.0.0.1:10258" }
            # The API server of the same node.
            - { name: KUBERNETES_SERVICE_HOST, value: localhost }
            - { name: KUBERNETES_SERVICE_PORT, value: "6443" }
          resources:
            requests: { cpu: 50m, memory: 64Mi }
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
