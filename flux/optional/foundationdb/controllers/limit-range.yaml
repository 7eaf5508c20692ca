# The quota refuses containers without requests and a memory limit. A maximum for CPU would also be a default limit, so there is
# none.
apiVersion: v1
kind: LimitRange
metadata:
  name: inferadb
  namespace: inferadb
spec:
  limits:
    - type: Container
      defaultRequest:
        cpu: 50m
        memory: 64Mi
      default:
        memory: 512Mi
      max:
        memory: 16Gi
