# For each challenge, cert-manager creates a pod, a Service and a route for one path, beside the Certificate.
apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata:
  name: http-challenge
spec:
  acme:
    server: https://acme-v02.api.letsencrypt.org/directory
    privateKeySecretRef:
      name: http-challenge-account
    solvers:
      - http01:
          gatewayHTTPRoute:
            parentRefs:
              - group: gateway.networking.k8s.io
                kind: Gateway
                name: public
                namespace: envoy-gateway-system
                sectionName: http
            serviceType: ClusterIP
            podTemplate:
              metadata:
                labels:
                  app.kubernetes.io/name: acme-solver
