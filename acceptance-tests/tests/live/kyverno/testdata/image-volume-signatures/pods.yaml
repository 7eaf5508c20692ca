# signatures_test.go replaces each variable by an image that it has pushed and signed.
apiVersion: v1
kind: Pod
metadata:
  name: signed
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "docker.io/library/busybox:1.37.0" }
  volumes:
    - { name: tmp, emptyDir: {} }
    - { name: engine, image: { reference: "${SIGNED}" } }
---
apiVersion: v1
kind: Pod
metadata:
  name: unsigned
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "docker.io/library/busybox:1.37.0" }
  volumes:
    - { name: tmp, emptyDir: {} }
    - { name: engine, image: { reference: "${UNSIGNED}" } }
---
apiVersion: v1
kind: Pod
metadata:
  name: other-workflow
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "docker.io/library/busybox:1.37.0" }
  volumes:
    - { name: tmp, emptyDir: {} }
    - { name: engine, image: { reference: "${OTHER_WORKFLOW}" } }
---
apiVersion: v1
kind: Pod
metadata:
  name: foreign-caller
  namespace: inferadb
spec:
  containers:
    - { name: main, image: "docker.io/library/busybox:1.37.0" }
  volumes:
    - { name: tmp, emptyDir: {} }
    - { name: engine, image: { reference: "${FOREIGN_CALLER}" } }
