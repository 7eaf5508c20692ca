apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-email
  namespace: monitoring
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: alertmanager
  policyTypes: [Egress]
  egress:
    - to:
        - ipBlock: { cidr: 0.0.0.0/0 }
      ports:
        - port: ${ALERT_SMTP_PORT}
          protocol: TCP
