apiVersion: v1
kind: ServiceAccount
metadata:
  name: inferadb-control
  namespace: inferadb
automountServiceAccountToken: false
