# Stand-ins for the definitions in K8up's chart, which no Go module contains. `make test-volumes` has the real ones.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: podconfigs.k8up.io }
spec:
  group: k8up.io
  scope: Namespaced
  names: { kind: PodConfig, plural: podconfigs }
  versions:
    - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: schedules.k8up.io }
spec:
  group: k8up.io
  scope: Namespaced
  names: { kind: Schedule, plural: schedules }
  versions:
    - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
