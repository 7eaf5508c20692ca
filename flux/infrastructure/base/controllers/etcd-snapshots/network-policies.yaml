# The addresses of the control-plane nodes, of STS and of the bucket change, so only ports are restricted.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-talos-api-and-bucket
  namespace: etcd-snapshots
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # the namespace stays too
spec:
  podSelector: {}
  policyTypes:
    - Egress
  egress:
    - ports:
        - port: 50000
          protocol: TCP
        - port: 443
          protocol: TCP
