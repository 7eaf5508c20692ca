apiVersion: v1
kind: Pod
metadata:
  name: ours
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0" }
---
apiVersion: v1
kind: Pod
metadata:
  name: two-publishers
  namespace: inferadb
spec:
  initContainers:
    - { name: init, image: "docker.io/library/busybox:1.37.0" }
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0" }
---
apiVersion: v1
kind: Pod
metadata:
  name: one-repository
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "docker.io/valkey/valkey:9.0.1" }
---
apiVersion: v1
kind: Pod
metadata:
  name: other-registry
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "example.com/inferadb/engine:1" }
---
apiVersion: v1
kind: Pod
metadata:
  name: other-publisher
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "ghcr.io/someone/engine:1" }
---
apiVersion: v1
kind: Pod
metadata:
  name: similar-publisher
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb-fan/engine:1" }
---
apiVersion: v1
kind: Pod
metadata:
  name: similar-repository
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "docker.io/valkey/valkey-copy:1" }
---
apiVersion: v1
kind: Pod
metadata:
  name: similar-host
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "registry.k8s.io.example.com/pause:1" }
---
apiVersion: v1
kind: Pod
metadata:
  name: short-name
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "busybox:1.37.0" }
---
apiVersion: v1
kind: Pod
metadata:
  name: port-that-hides-our-image
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "ghcr.io:443/inferadb/engine:1" }
---
apiVersion: v1
kind: Pod
metadata:
  name: sidecar
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0" }
    - { name: sidecar, image: "example.com/tool:1" }
---
apiVersion: v1
kind: Pod
metadata:
  name: init-container
  namespace: inferadb
spec:
  initContainers:
    - { name: init, image: "example.com/tool:1" }
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0" }
---
apiVersion: v1
kind: Pod
metadata:
  name: ephemeral-container
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0" }
  ephemeralContainers:
    - { name: debugger, image: "example.com/tool:1" }
---
apiVersion: v1
kind: Pod
metadata:
  name: image-volume
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0" }
  volumes:
    - { name: tools, image: { reference: "example.com/tool:1" } }
