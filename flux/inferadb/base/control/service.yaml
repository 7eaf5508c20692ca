# For the routes that bypass a canary. Flagger creates its Services late, and a route without its Service answers 500, not 503.
apiVersion: v1
kind: Service
metadata:
  name: inferadb-control-promoted
  namespace: inferadb
spec:
  selector:
    app.kubernetes.io/name: inferadb-control
  ports:
    - { name: http, port: 9090 }
