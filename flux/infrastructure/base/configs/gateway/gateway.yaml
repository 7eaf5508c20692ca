# InferaDB and each of your apps add their own listeners.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: public
  namespace: envoy-gateway-system
spec:
  gatewayClassName: public
  listeners:
    # Only for the redirect: routes of other namespaces cannot be served without TLS.
    - name: http
      protocol: HTTP
      port: 80
      allowedRoutes:
        namespaces:
          from: Same
    # All other names. Route 53 asks for the load balancer's name, and does not verify the certificate.
    - name: health-check
      protocol: HTTPS
      port: 443
      tls:
        mode: Terminate
        certificateRefs:
          - name: default-tls
      allowedRoutes:
        namespaces:
          from: Same
