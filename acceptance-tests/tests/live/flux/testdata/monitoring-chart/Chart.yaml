apiVersion: v2
name: monitoring
version: 1.0.0
description: Stands in for kube-prometheus-stack, which no package registry has. It gives the same values to the same programs.
