apiVersion: apps/v1
kind: Deployment
metadata:
  name: inferadb-control
  namespace: inferadb
spec:
  template:
    spec:
      containers:
        - name: control
          env:
            - name: INFERADB__CONTROL__EMAIL__ADDRESS
              value: noreply@${DNS_ZONE}
            - name: INFERADB__CONTROL__EMAIL__PORT
              value: "465" # control does not use STARTTLS
            - name: INFERADB__CONTROL__EMAIL__HOST
              valueFrom:
                secretKeyRef: { name: control-email, key: host }
            - name: INFERADB__CONTROL__EMAIL__USERNAME
              valueFrom:
                secretKeyRef: { name: control-email, key: username }
            - name: INFERADB__CONTROL__EMAIL__PASSWORD
              valueFrom:
                secretKeyRef: { name: control-email, key: password }
