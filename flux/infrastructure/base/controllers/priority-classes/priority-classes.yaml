# A pending pod preempts pods of a lower class. Pods without a class have the priority 0.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: infrastructure
value: 1000000
description: Controllers, ingress and monitoring, which all other workloads need.
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: database
value: 100000
description: FoundationDB and its agents.
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: service
value: 10000
description: InferaDB's services.
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: auxiliary
value: 1000
preemptionPolicy: Never
description: Collectors and caches, which neither evict an app nor make room for one.
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: background
value: -5 # the cluster autoscaler adds no nodes for pods below -10
preemptionPolicy: Never
description: Jobs and scans that can wait.
