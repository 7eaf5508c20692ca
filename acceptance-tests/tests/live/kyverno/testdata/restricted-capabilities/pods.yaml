apiVersion: v1
kind: Pod
metadata:
  name: drops-all
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: binds-low-ports
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0", securityContext: { capabilities: { drop: [ALL], add: [NET_BIND_SERVICE] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: exempt
  namespace: tailscale
spec:
  serviceAccountName: proxies
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0", securityContext: { privileged: true } }
---
apiVersion: v1
kind: Pod
metadata:
  name: no-security-context
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0" }
---
apiVersion: v1
kind: Pod
metadata:
  name: drops-some
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0", securityContext: { capabilities: { drop: [NET_RAW] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: adds-one
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0", securityContext: { capabilities: { drop: [ALL], add: [NET_BIND_SERVICE, SYS_ADMIN] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: privileged
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0", securityContext: { privileged: true, capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: init-container
  namespace: inferadb
spec:
  initContainers:
    - { name: init, image: "ghcr.io/inferadb/engine:v1.0.0" }
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: ephemeral-container
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0", securityContext: { capabilities: { drop: [ALL] } } }
  ephemeralContainers:
    - { name: debugger, image: "ghcr.io/inferadb/engine:v1.0.0" }
---
apiVersion: v1
kind: Pod
metadata:
  name: other-service-account
  namespace: tailscale
spec:
  serviceAccountName: operator
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0", securityContext: { privileged: true } }
---
apiVersion: v1
kind: Pod
metadata:
  name: other-namespace
  namespace: inferadb
spec:
  serviceAccountName: proxies
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0", securityContext: { privileged: true } }
