apiVersion: gateway.envoyproxy.io/v1alpha1
kind: ClientTrafficPolicy
metadata:
  name: public
  namespace: envoy-gateway-system
spec:
  targetRefs:
    - group: gateway.networking.k8s.io
      kind: Gateway
      name: public
  # The client's address comes from this header. X-Forwarded-For is not trusted.
  proxyProtocol:
    optional: true # Terraform and Flux cannot switch at the same moment, and dev's load balancer sends no header
  tls:
    minVersion: "1.2" # Route 53's health checks need it
    alpnProtocols: [h2, http/1.1] # gRPC needs h2, which the controller turns off by default if the names of listeners overlap
  # Pass requests on as other proxies do. By default, Envoy redirects `%2F` to `/`, and refuses a header with `_` in its name.
  path:
    escapedSlashesAction: KeepUnchanged
  headers:
    withUnderscoresAction: Allow
  connection:
    connectionLimit:
      # After a failover, a busy client would otherwise keep its connection to the old region. Running requests are not cut.
      maxConnectionDuration: 1m
  timeout:
    http:
      requestHeadersReceivedTimeout: 10s
      idleTimeout: 300s # the load balancer drops idle connections silently after 350 seconds
