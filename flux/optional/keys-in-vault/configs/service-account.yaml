apiVersion: v1
kind: ServiceAccount
metadata:
  name: vault
  namespace: inferadb
automountServiceAccountToken: false
