# Lets source-controller reach the registry with the working tree. A patch, because all rules of Flux must be in one object.
- op: add
  path: /specs/-
  value:
    description: The local registry
    endpointSelector:
      matchLabels:
        app: source-controller
    egress:
      - toCIDR: ["${DEV_REGISTRY_ADDRESS}/32"]
        toPorts:
          - ports:
              - { port: "5000", protocol: TCP }
