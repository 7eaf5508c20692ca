# The API server calls the webhook from its node's address.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-webhook
  namespace: pod-identity-webhook
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: pod-identity-webhook
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - port: 8443
          protocol: TCP
