# Three pods on each node with 2 cores and 16 GiB, and room for a job of their size.
- op: replace
  path: /spec/processes/general/customParameters
  value: [memory=4GiB, cache_memory=1GiB]
- op: replace
  path: /spec/processes/general/podTemplate/spec/containers/0/resources
  value:
    requests:
      cpu: 400m
      memory: 3Gi
    limits:
      memory: 4608Mi
