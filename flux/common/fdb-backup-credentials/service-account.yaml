apiVersion: v1
kind: ServiceAccount
metadata:
  name: fdb-backup
  namespace: inferadb
