# Objects that look wrong, but that the API server accepts.
apiVersion: apps/v1
kind: Deployment
metadata: {name: empty-values, namespace: default}
spec:
  strategy: {type: "", rollingUpdate: {maxSurge: 200%, maxUnavailable: 0}}
  selector: {matchLabels: {a: b}}
  template:
    metadata: {labels: {a: b}, creationTimestamp: null}
    spec:
      serviceAccountName: ""
      priorityClassName: ""
      dnsPolicy: ""
      nodeSelector: {a: ""}
      imagePullSecrets: [{name: ""}]
      affinity: {nodeAffinity: {}, podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: []}}
      securityContext: {seLinuxOptions: {}, sysctls: []}
      tolerations: [{operator: Exists}, {key: a, effect: "", value: ""}]
      volumes: [{name: a}, {name: b, emptyDir: {medium: "", sizeLimit: "0"}}, {name: c, projected: {sources: [{}]}}]
      containers:
        - name: a
          image: a
          command: [""]
          env: [{name: A, value: "", valueFrom: {fieldRef: {apiVersion: "", fieldPath: metadata.name}}}, {name: 1.b-c}]
          ports: [{containerPort: 80, name: "", hostPort: 0}, {containerPort: 81, name: ""}]
          resources: {limits: {}, requests: {cpu: 0}}
          lifecycle: {}
          livenessProbe: {httpGet: {port: 80, path: "", scheme: ""}, successThreshold: 0}
          volumeMounts: [{name: a, mountPath: a, subPath: ""}, {name: a, mountPath: /b, subPath: ./a..b}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: quantities, namespace: default}
spec:
  progressDeadlineSeconds: 2147483647
  selector: {matchLabels: {a: b}}
  template:
    metadata: {labels: {a: b}, creationTimestamp: null}
    spec:
      containers:
        - name: a
          image: a
          resources:
            requests: {cpu: "0.1005", memory: "1e9", ephemeral-storage: 1.1Gi, example.com/a: 1000m, hugepages-2Mi: 2Mi}
            limits: {cpu: "0.1001", memory: 1G, ephemeral-storage: 1126.4Mi, example.com/a: 1, hugepages-2Mi: 2048Ki}
          env: [{name: A, valueFrom: {resourceFieldRef: {resource: limits.cpu, divisor: "0"}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: sidecar, namespace: default}
spec:
  selector: {matchLabels: {a: b}}
  template:
    metadata: {labels: {a: b}, creationTimestamp: null}
    spec:
      hostNetwork: true
      terminationGracePeriodSeconds: 60
      dnsConfig: {searches: [., _a.example.com., svc], nameservers: ["2001:db8::1"]}
      securityContext: {sysctls: [{name: kernel/shm_rmid_forced, value: "1"}]}
      initContainers:
        - {name: a, image: a, restartPolicy: Always, startupProbe: {grpc: {port: 1}}, ports: [{containerPort: 80, hostPort: 80}]}
      containers:
        - name: b
          image: a
          ports: [{containerPort: 80, hostPort: 80}, {containerPort: 80, hostPort: 80, protocol: UDP}]
          lifecycle: {preStop: {sleep: {seconds: 60}}, postStart: {tcpSocket: {port: 1}}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {add: [SYS_ADMIN]}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: unusual-volumes, namespace: default}
spec:
  selector: {matchLabels: {a: b}}
  template:
    metadata: {labels: {a: b}, creationTimestamp: null}
    spec:
      containers: [{name: a, image: a}]
      volumes:
        - {name: a, configMap: {name: Any_Name, items: [{key: a, path: a/b}, {key: b, path: a/b}]}}
        - {name: b, hostPath: {path: a, type: ""}}
        - {name: c, csi: {driver: Example.com, volumeAttributes: {"a b": c}}}
        - {name: d, image: {reference: ""}}
        - {name: e, downwardAPI: {items: [{path: a, fieldRef: {fieldPath: "metadata.annotations['A.com/b']"}}]}}
        - {name: f, rbd: {monitors: [a], image: a}}
        - {name: g, iscsi: {targetPortal: a, iqn: "iqn.2001-04.com.example:a"}}
        - {name: h, projected: {sources: [{serviceAccountToken: {path: a}}, {serviceAccountToken: {path: a}}]}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: unusual-scheduling, namespace: default}
spec:
  selector: {matchLabels: {a: b}}
  template:
    metadata: {labels: {a: b}, creationTimestamp: null}
    spec:
      containers: [{name: a, image: a}]
      topologySpreadConstraints: [{maxSkew: 1, topologyKey: "a b", whenUnsatisfiable: ScheduleAnyway}]
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{}]}
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 1, preference: {matchExpressions: [{key: a, operator: In, values: ["a b"]}]}}
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: a, namespaceSelector: {}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: claims, namespace: default}
spec:
  serviceName: ""
  updateStrategy: {rollingUpdate: {}}
  volumeClaimTemplates:
    - metadata: {name: data, labels: {a: "not checked"}}
      spec: {accessModes: [ReadWriteOnce], storageClassName: "", resources: {requests: {storage: 1}}}
      status: {phase: Pending}
  selector: {matchLabels: {a: b}}
  template:
    metadata: {labels: {a: b}, creationTimestamp: null}
    spec:
      hostname: Not_Used
      containers: [{name: a, image: a, volumeMounts: [{name: data, mountPath: /a}]}]
      volumes: [{name: data, configMap: {}, secret: {}}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: on-delete, namespace: default}
spec:
  updateStrategy: {type: OnDelete, rollingUpdate: {maxSurge: 0, maxUnavailable: 0}}
  selector: {matchLabels: {a: b}}
  template:
    metadata: {labels: {a: b}, creationTimestamp: null}
    spec:
      containers: [{name: a, image: a}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: surge, namespace: default}
spec:
  updateStrategy: {rollingUpdate: {maxSurge: 10%, maxUnavailable: 0%}}
  selector: {matchLabels: {a: b}}
  template:
    metadata: {labels: {a: b}, creationTimestamp: null}
    spec:
      containers: [{name: a, image: a}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: a.b, namespace: default}
spec:
  selector: {matchExpressions: [{key: a, operator: DoesNotExist}]}
  parallelism: 0
  template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: own-name, namespace: default}
spec:
  selector: {matchLabels: {job-name: own-name}}
  template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: steps, namespace: default}
spec:
  schedule: " 5/10 */1,3 ? * MON-FRI "
  timeZone: America/Argentina/Buenos_Aires
  concurrencyPolicy: ""
  jobTemplate:
    metadata: {name: Not_Used, labels: {a: "not checked"}}
    spec:
      template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}
---
apiVersion: v1
kind: Service
metadata: {name: headless, namespace: default}
spec: {clusterIP: None, clusterIPs: [None], selector: {}, sessionAffinity: None, externalTrafficPolicy: ""}
status: {loadBalancer: {}}
---
apiVersion: v1
kind: Service
metadata: {name: external, namespace: default}
spec: {type: ExternalName, externalName: a.example.com., clusterIP: "", internalTrafficPolicy: Cluster, ports: [{port: 1}]}
---
apiVersion: v1
kind: Service
metadata: {name: external-ips, namespace: default}
spec: {type: ExternalName, externalName: 192.0.2.1, externalIPs: [192.0.2.1]}
---
apiVersion: v1
kind: Service
metadata: {name: ports, namespace: default}
spec:
  externalIPs: [192.0.2.1]
  externalTrafficPolicy: Local
  loadBalancerIP: anything
  ports: [{name: a-long-name-of-a-port, port: 1, targetPort: "", nodePort: 0}, {name: "1", port: 1, protocol: UDP}]
---
apiVersion: v1
kind: Service
metadata: {name: balancer, namespace: default}
spec: {type: LoadBalancer, loadBalancerSourceRanges: [" 192.0.2.0/24 ", "::/0"], ports: [{port: 1}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: paths, namespace: default}
spec:
  tls: [{}, {hosts: ["*.example.com"], secretName: ""}]
  rules:
    - {}
    - host: localhost
      http:
        paths:
          - {pathType: ImplementationSpecific, backend: {service: {name: a, port: {name: "", number: 1}}}}
          - {pathType: ImplementationSpecific, path: "//a/(.*)/..", backend: {resource: {kind: A, name: a}}}
          - {pathType: Prefix, path: /.well-known/..a, backend: {service: {name: a, port: {name: a, number: 0}}}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: no-spec, namespace: default}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: rules, namespace: default}
spec:
  policyTypes: [Egress, Egress]
  ingress: [{}, {from: [], ports: [{}, {protocol: UDP}]}]
  egress: [{to: [{ipBlock: {cidr: "::/0", except: ["fc00::/7"]}}, {podSelector: {}, namespaceSelector: {}}]}]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: mixed, namespace: default}
spec:
  scaleTargetRef: {apiVersion: a.example.com/v1, kind: A, name: "A:b"}
  maxReplicas: 1
  behavior: {scaleDown: {selectPolicy: Disabled}, scaleUp: {}}
  metrics:
    - {type: Resource, resource: {name: anything, target: {type: Value, averageUtilization: 500}}}
    - {type: Pods, pods: {metric: {name: "a:b|c"}, target: {type: Utilization, averageValue: 0.5, value: 1}}}
    - {type: External, external: {metric: {name: a, selector: {matchLabels: {a: "b c"}}}, target: {type: Value, value: 1}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: "A:b", namespace: default}
spec: {selector: {}}
status: {currentHealthy: 0, desiredHealthy: 0, disruptionsAllowed: 0, expectedPods: 0}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: source, namespace: default}
spec:
  accessModes: [ReadWriteOnce, ReadWriteOnce]
  volumeName: Any_Name
  resources: {requests: {storage: 2Gi}, limits: {storage: 1Gi}}
  dataSourceRef: {apiGroup: "", kind: PersistentVolumeClaim, name: a}
---
apiVersion: v1
kind: Secret
metadata: {name: empty-tls, namespace: default}
type: kubernetes.io/tls
data: {tls.crt: ""}
stringData: {tls.key: ""}
---
apiVersion: v1
kind: Secret
metadata: {name: replaced, namespace: default}
type: kubernetes.io/dockerconfigjson
data: {.dockerconfigjson: YQ==}
stringData: {.dockerconfigjson: "{}"}
---
apiVersion: v1
kind: Secret
metadata: {name: own-type, namespace: default}
type: "any type"
data: {.a: "", a..b: YQ==}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: metadata, namespace: default, generateName: a-, annotations: {Example.COM/a: ""}, finalizers: [a.b/c]}
data: {"1": ""}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: a.b, namespace: default}
secrets: [{name: Any_Name}]
imagePullSecrets: [{name: a}, {name: a}, {}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "A:b"}
aggregationRule: {clusterRoleSelectors: [{}]}
rules: [{nonResourceURLs: [a], verbs: [""], resources: []}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: "A:b", namespace: default}
roleRef: {apiGroup: "", kind: Role, name: "a b"}
subjects: [{kind: User, name: a/b, namespace: Not_Used}, {kind: ServiceAccount, name: a, apiGroup: "", namespace: Any_Name}]
