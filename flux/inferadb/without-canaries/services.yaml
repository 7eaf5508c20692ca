# In staging and production, Flagger creates these Services.
apiVersion: v1
kind: Service
metadata:
  name: inferadb-engine
  namespace: inferadb
  labels:
    app.kubernetes.io/component: engine
spec:
  selector:
    app.kubernetes.io/name: inferadb-engine
  ports:
    - { name: http, port: 8080 }
    - { name: grpc, port: 8081 }
    - { name: mesh, port: 8082 }
---
apiVersion: v1
kind: Service
metadata:
  name: inferadb-control
  namespace: inferadb
  labels:
    app.kubernetes.io/component: control
spec:
  selector:
    app.kubernetes.io/name: inferadb-control
  ports:
    - { name: http, port: 9090 }
    - { name: mesh, port: 9092 }
---
apiVersion: v1
kind: Service
metadata:
  name: inferadb-dashboard
  namespace: inferadb
  labels:
    app.kubernetes.io/component: dashboard
spec:
  selector:
    app.kubernetes.io/name: inferadb-dashboard
  ports:
    - { name: http, port: 3000 }
