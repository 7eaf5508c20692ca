apiVersion: apps/v1
kind: Deployment
metadata:
  name: fdb-status
  namespace: inferadb
spec:
  template:
    spec:
      containers:
        - name: foundationdb
          env:
            # A new database then stays closed until the backup agents have read the bucket.
            - name: HAS_BACKUPS
              value: "true"
