# The key `quota` of the app. Its role can change neither object.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: app
  namespace: ${APP}
spec:
  hard:
    pods: ${APP_PODS}
    requests.cpu: ${APP_CPU}
    requests.memory: ${APP_MEMORY}
    requests.storage: ${APP_STORAGE}
---
# The quota refuses a container without requests.
apiVersion: v1
kind: LimitRange
metadata:
  name: app
  namespace: ${APP}
spec:
  limits:
    - type: Container
      defaultRequest: { cpu: 10m, memory: 64Mi }
      default:
        memory: ${APP_CONTAINER_MEMORY}
