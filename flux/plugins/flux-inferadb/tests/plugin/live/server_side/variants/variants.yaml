# Each document has a minimal object, and patches for it. Each variant is applied over each valid one.
object:
  apiVersion: apps/v1
  kind: Deployment
  spec:
    selector: { matchLabels: { app: a } }
    template: { metadata: { labels: { app: a } }, spec: { containers: [{ name: a, image: "a:1" }] } }
valid:
  - {}
  - spec: { strategy: { type: Recreate } }
  - spec: { strategy: { type: RollingUpdate } }
  - spec: { strategy: { rollingUpdate: { maxSurge: 0 } } }
  - spec: { strategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 0 } } }
  - spec: { strategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 1, maxUnavailable: 1 } } }
  - spec: { minReadySeconds: 700, progressDeadlineSeconds: 800 }
  - spec: { template: { spec: { containers: [{ readinessProbe: { httpGet: { port: 80 } } }] } } }
  - spec: { template: { spec: { containers: [{ readinessProbe: { tcpSocket: { port: 80 } } }] } } }
  - spec: { template: { spec: { volumes: [{ name: a }] } } }
  - spec: { template: { spec: { volumes: [{ name: a, configMap: { name: a } }] } } }
  - spec: { template: { spec: { volumes: [{ name: a, secret: { secretName: a } }] } } }
  - spec: { template: { spec: { hostNetwork: true, containers: [{ ports: [{ containerPort: 80 }] }] } } }
invalid:
  - metadata: { labels: { team: Data Platform } }
  - metadata: { labels: { team: Data Platform } }
    spec: { replicas: "1" }
  - spec: { template: { spec: { containers: [{ resources: { limits: { memory: 512MB } } }] } } }
  - spec: { template: { spec: { containers: [{ imagePullPolicy: Sometimes }] } } }
  - spec: { template: { spec: { containers: [{ env: [{ name: A }, { name: A }] }] } } }
---
object:
  apiVersion: apps/v1
  kind: StatefulSet
  spec:
    selector: { matchLabels: { app: a } }
    template: { metadata: { labels: { app: a } }, spec: { containers: [{ name: a, image: "a:1" }] } }
valid:
  - {}
  - spec: { updateStrategy: { type: OnDelete } }
  - spec: { updateStrategy: { type: RollingUpdate } }
  - spec: { updateStrategy: { rollingUpdate: { partition: 1 } } }
  - spec: { podManagementPolicy: OrderedReady, revisionHistoryLimit: 3 }
  - spec: { podManagementPolicy: Parallel }
  - spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: Delete } }
---
object:
  apiVersion: apps/v1
  kind: DaemonSet
  spec:
    selector: { matchLabels: { app: a } }
    template: { metadata: { labels: { app: a } }, spec: { containers: [{ name: a, image: "a:1" }] } }
valid:
  - {}
  - spec: { updateStrategy: { type: OnDelete } }
  - spec: { updateStrategy: { rollingUpdate: { maxUnavailable: 2 } } }
  - spec: { updateStrategy: { rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } } }
---
object:
  apiVersion: batch/v1
  kind: Job
  spec:
    template: { spec: { restartPolicy: Never, containers: [{ name: a, image: a }] } }
valid:
  - {}
  - spec: { completions: 1, backoffLimit: 2 }
  - spec: { parallelism: 2 }
  - spec: { parallelism: 2, completions: 2 }
  - spec: { template: { spec: { containers: [{ imagePullPolicy: Always }] } } }
  - spec: { template: { spec: { containers: [{ imagePullPolicy: IfNotPresent }] } } }
  - spec: { template: { spec: { containers: [{ resources: { limits: { memory: 1Gi, cpu: 500m } } }] } } }
  - spec: { template: { spec: { containers: [{ resources: { limits: { memory: 1024Mi, cpu: 0.5 } } }] } } }
  - spec: { template: { spec: { volumes: [{ name: a, configMap: { name: a } }] } } }
  - spec: { template: { spec: { volumes: [{ name: a, configMap: { name: a, defaultMode: 420 } }] } } }
  - spec: { template: { spec: { containers: [{ livenessProbe: { httpGet: { port: 80 } } }] } } }
  - spec: { template: { spec: { containers: [{ livenessProbe: { httpGet: { port: 80, scheme: HTTP }, periodSeconds: 10 } }] } } }
---
object:
  apiVersion: v1
  kind: Service
  spec: { ports: [{ port: 80 }] }
valid:
  - {}
  - spec: { clusterIP: None }
  - spec: { type: NodePort }
  - spec: { type: LoadBalancer }
  - spec: { type: LoadBalancer, externalTrafficPolicy: Local }
  - spec: { type: LoadBalancer, loadBalancerClass: example.com/a }
  - spec: { type: ExternalName, externalName: example.com }
  - spec: { sessionAffinity: ClientIP }
  - spec: { sessionAffinity: None, ipFamilyPolicy: SingleStack }
  - spec: { ports: [{ port: 80, protocol: UDP }] }
---
object:
  apiVersion: v1
  kind: PersistentVolumeClaim
  spec: { storageClassName: fixed, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
valid:
  - {}
  - spec: { volumeMode: Filesystem, resources: { requests: { storage: 1024Mi } } }
  - spec: { resources: { requests: { storage: 2Gi } } }
  - spec: { storageClassName: growing }
  - spec: { storageClassName: growing, resources: { requests: { storage: 2Gi } } }
  - spec: { storageClassName: "" }
  - spec: { storageClassName: "", resources: { requests: { storage: 2Gi } } }
invalid:
  - metadata: { labels: { team: Data Platform } }
---
object:
  apiVersion: v1
  kind: PersistentVolume
  spec: { accessModes: [ReadWriteOnce], capacity: { storage: 1Gi }, csi: { driver: example.com, volumeHandle: a } }
valid:
  - {}
  - spec: { persistentVolumeReclaimPolicy: Delete, storageClassName: fixed, csi: { readOnly: false } }
  - spec: { csi: { controllerExpandSecretRef: { name: a, namespace: a } } }
  - spec: { csi: { controllerExpandSecretRef: { name: b, namespace: a } } }
  - spec: { csi: { nodeExpandSecretRef: { name: a, namespace: a } } }
---
object:
  apiVersion: v1
  kind: Secret
valid:
  - stringData: { a: b }
  - { type: example.com/a, stringData: { a: b } }
  - { immutable: true, stringData: { a: b } }
  - { immutable: true, data: { a: Yg== } }
  - { immutable: true, data: { a: Yw== } }
---
object:
  apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  spec: { maxReplicas: 2, scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: a } }
valid:
  - {}
  - spec: { minReplicas: 3, maxReplicas: 4 }
  - spec: { behavior: { scaleUp: { selectPolicy: Min } } }
---
object:
  apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  spec:
    scope: Namespaced
    names: { kind: Widget, plural: widgets }
    versions:
      - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }
      - { name: v2, served: true, storage: false, schema: { openAPIV3Schema: { type: object } } }
valid:
  - {}
  - spec: { versions: [{}] }
  - spec: { versions: [{ name: v2 }] }
  - spec: { versions: [{ storage: false, served: false }, { storage: true }] }
