# Privileged, because the operator's proxies create a tunnel device and enable IP forwarding.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: tailscale
resources:
  - ../../../../../namespaces/privileged
components:
  - ../../../../../namespaces/allow-api-server
