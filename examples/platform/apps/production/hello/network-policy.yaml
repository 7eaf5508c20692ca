# The namespace denies all other connections, except those to DNS.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: hello
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector: {} # the app's own pods
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: envoy-gateway-system
          podSelector:
            matchLabels:
              gateway.envoyproxy.io/owning-gateway-name: public
      ports:
        - port: 9898
  egress:
    - to:
        - podSelector: {}
    - to:
        - ipBlock: { cidr: 0.0.0.0/0 } # everything outside of the cluster
      ports:
        - port: 443 # add the port of a managed database or a mail server
