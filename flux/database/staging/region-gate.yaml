apiVersion: apps/v1
kind: Deployment
metadata:
  name: region-gate
  namespace: inferadb
spec:
  template:
    spec:
      containers:
        - name: gate
          env:
            - name: VERIFY_CERTIFICATE # no client trusts the staging CA of Let's Encrypt
              value: "false"
