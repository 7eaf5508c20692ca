# Lets Flux Operator look for new builds: flux/inferadb/staging/image-updates. A patch, because all rules of Flux must be in one
# object.
- op: add
  path: /specs/-
  value:
    description: List the tags of InferaDB's images
    endpointSelector:
      matchLabels:
        app.kubernetes.io/name: flux-operator
    egress:
      - toEntities: [world]
        toPorts:
          - ports:
              - { port: "443", protocol: TCP }
