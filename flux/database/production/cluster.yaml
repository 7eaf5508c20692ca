# Three pods on each node with 32 GiB. With requests of 8 GiB, the fourth pod of a replacement would not fit.
- op: replace
  path: /spec/processes/general/podTemplate/spec/containers/0/resources
  value:
    requests:
      cpu: "1"
      memory: 7Gi
    limits:
      memory: 8Gi
- op: replace
  path: /spec/databaseConfiguration/logs
  value: 4 # the minimum of three_data_hall: two in each of two zones
# Each zone is a data hall. The monitor in the pod turns the labels of its node into variables.
- op: replace
  path: /spec/processes/general/customParameters
  value: [locality_data_hall=$NODE_LABEL_TOPOLOGY_KUBERNETES_IO_ZONE]
- op: add
  path: /spec/processes/general/podTemplate/spec/containers/0/env/-
  value:
    name: ENABLE_NODE_WATCH
    value: "true"
