apiVersion: v1
kind: ServiceAccount
metadata:
  name: inferadb-dashboard
  namespace: inferadb
automountServiceAccountToken: false
