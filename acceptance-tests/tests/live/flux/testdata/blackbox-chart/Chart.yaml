apiVersion: v2
name: blackbox-exporter
version: 1.0.0
description: Stands in for prometheus-blackbox-exporter, which no package registry has. It gives the same values to the same program.
