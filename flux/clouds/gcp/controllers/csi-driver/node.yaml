# Upstream also mounts the host's /etc/udev and /lib/udev, but Talos has none of Google's udev rules. If a disk has no link, the
# driver finds it by its serial number (`manuallySetDevicePath` in pkg/deviceutils/device-utils.go).
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: csi-node
  namespace: kube-system
spec:
  template:
    spec:
      containers:
        - name: driver
          image: registry.k8s.io/cloud-provider-gcp/gcp-compute-persistent-disk-csi-driver:v1.26.0
          args:
            - --endpoint=unix:///csi/csi.sock
            - --run-controller-service=false
            - --node-name=$(NODE_NAME)
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef: { fieldPath: spec.nodeName }
          volumeMounts:
            - { name: udev, mountPath: /run/udev }
      volumes:
        - name: udev
          hostPath: { path: /run/udev }
