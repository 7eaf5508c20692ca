apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-api-server
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # the namespace stays too
spec:
  endpointSelector: {}
  egress:
    - toEntities: [kube-apiserver]
      toPorts:
        - ports:
            - { port: "6443", protocol: TCP } # policies apply after the Service's port 443 is translated
