apiVersion: v1
kind: ServiceAccount
metadata:
  name: inferadb-engine
  namespace: inferadb
automountServiceAccountToken: false
