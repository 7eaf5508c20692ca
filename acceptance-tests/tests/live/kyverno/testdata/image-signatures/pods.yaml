# signatures_test.go replaces each variable by an image that it has pushed and signed. `message` is part of the expected refusal.
apiVersion: v1
kind: Pod
metadata:
  name: signed
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "${SIGNED}" }
---
apiVersion: v1
kind: Pod
metadata:
  name: signed-with-foreign-sidecar
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "${SIGNED}" }
    - { name: sidecar, image: "docker.io/library/busybox:1.37.0" }
---
apiVersion: v1
kind: Pod
metadata:
  name: unsigned
  namespace: inferadb
  annotations: { message: has no valid signature }
spec:
  containers:
    - { name: main, image: "${UNSIGNED}" }
---
apiVersion: v1
kind: Pod
metadata:
  name: other-workflow
  namespace: inferadb
  annotations: { message: has no valid signature }
spec:
  containers:
    - { name: main, image: "${OTHER_WORKFLOW}" }
---
apiVersion: v1
kind: Pod
metadata:
  name: other-branch
  namespace: inferadb
  annotations: { message: has no valid signature }
spec:
  containers:
    - { name: main, image: "${OTHER_BRANCH}" }
---
apiVersion: v1
kind: Pod
metadata:
  name: other-issuer
  namespace: inferadb
  annotations: { message: has no valid signature }
spec:
  containers:
    - { name: main, image: "${OTHER_ISSUER}" }
---
apiVersion: v1
kind: Pod
metadata:
  name: other-authority
  namespace: inferadb
  annotations: { message: has no valid signature }
spec:
  containers:
    - { name: main, image: "${OTHER_AUTHORITY}" }
---
apiVersion: v1
kind: Pod
metadata:
  name: other-image
  namespace: inferadb
  annotations: { message: has no valid signature }
spec:
  containers:
    - { name: main, image: "${OTHER_IMAGE}" }
---
apiVersion: v1
kind: Pod
metadata:
  name: foreign-caller
  namespace: inferadb
  annotations: { message: signed for another repository }
spec:
  containers:
    - { name: main, image: "${FOREIGN_CALLER}" }
---
apiVersion: v1
kind: Pod
metadata:
  name: sibling-caller
  namespace: inferadb
  annotations: { message: signed for another repository }
spec:
  containers:
    - { name: main, image: "${SIBLING_CALLER}" }
---
apiVersion: v1
kind: Pod
metadata:
  name: unsigned-init-container
  namespace: inferadb
  annotations: { message: has no valid signature }
spec:
  initContainers:
    - { name: init, image: "${UNSIGNED}" }
  containers:
    - { name: main, image: "${SIGNED}" }
---
apiVersion: v1
kind: Pod
metadata:
  name: unsigned-ephemeral-container
  namespace: inferadb
  annotations: { message: has no valid signature }
spec:
  containers:
    - { name: main, image: "${SIGNED}" }
  ephemeralContainers:
    - { name: debugger, image: "${UNSIGNED}" }
---
apiVersion: v1
kind: Pod
metadata:
  name: tag-only
  namespace: inferadb
  annotations: { message: does not have a digest }
spec:
  containers:
    - { name: main, image: "ghcr.io/inferadb/engine:v1.0.0" }
