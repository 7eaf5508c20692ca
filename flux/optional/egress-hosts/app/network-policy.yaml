# Cilium learns the addresses of a host from the answers of DNS. The cluster's folder adds a rule for each host.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: egress-hosts
  namespace: ${APP}
spec:
  endpointSelector: {}
  egress:
    - toEndpoints:
        - matchLabels:
            k8s:io.kubernetes.pod.namespace: kube-system
            k8s-app: kube-dns
      toPorts:
        - ports:
            - { port: "53", protocol: ANY }
          rules:
            dns:
              - matchPattern: "*" # the search path makes a pod ask for other names first
