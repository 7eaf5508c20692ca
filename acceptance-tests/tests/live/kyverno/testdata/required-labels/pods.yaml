apiVersion: v1
kind: Pod
metadata:
  name: labelled
  namespace: inferadb
  labels: { app.kubernetes.io/name: inferadb-engine }
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0" }
---
apiVersion: v1
kind: Pod
metadata:
  name: no-labels
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0" }
---
apiVersion: v1
kind: Pod
metadata:
  name: other-label
  namespace: inferadb
  labels: { app: inferadb-engine }
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0" }
---
apiVersion: v1
kind: Pod
metadata:
  name: empty-value
  namespace: inferadb
  labels: { app.kubernetes.io/name: "" }
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0" }
