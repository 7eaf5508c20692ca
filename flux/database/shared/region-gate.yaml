apiVersion: apps/v1
kind: Deployment
metadata:
  name: region-gate
  namespace: inferadb
spec:
  replicas: 2
  template:
    spec:
      containers:
        - name: gate
          env:
            - name: PUBLIC_URL
              value: ${GATE_URL:=""}
            # If none of them answers either, this region is cut off. Not a bucket: the cloud serves those without the NAT gateway.
            - name: INTERNET_URLS
              value: https://github.com https://www.cloudflare.com
            - name: EPOCH_URL
              value: http://fdb-status:8081/epoch
            - name: DATABASE_URL
              value: http://fdb-status:8080/database
