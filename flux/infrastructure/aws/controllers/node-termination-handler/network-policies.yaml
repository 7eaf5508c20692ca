# The API server (6443) and AWS' APIs (443). Their addresses change, so only ports are restricted.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-api-server-and-aws
  namespace: node-termination-handler
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # the namespace stays too
spec:
  podSelector: {}
  policyTypes:
    - Egress
  egress:
    - ports:
        - port: 443
          protocol: TCP
        - port: 6443
          protocol: TCP
