# Without upstream's init container, which deletes a udev rule of DigitalOcean's own images. On Talos, /etc is read-only.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: csi-node
  namespace: kube-system
spec:
  template:
    spec:
      automountServiceAccountToken: false
      containers:
        - name: driver
          image: docker.io/digitalocean/do-csi-plugin:v4.16.0
          args:
            - --endpoint=unix:///csi/csi.sock
