# It uses the service account of the control-plane nodes.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: csi-controller
  namespace: kube-system
spec:
  template:
    spec:
      nodeSelector:
        node-role.kubernetes.io/control-plane: ""
      tolerations:
        - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
      containers:
        - name: driver
          image: registry.k8s.io/cloud-provider-gcp/gcp-compute-persistent-disk-csi-driver:v1.26.0
          args:
            - --endpoint=unix:///csi/csi.sock
            - --run-node-service=false
            - --extra-labels=kubernetes-cluster=${ENVIRONMENT}-${REGION}-${CLUSTER_NAME} # a destroy finds the disks by it
