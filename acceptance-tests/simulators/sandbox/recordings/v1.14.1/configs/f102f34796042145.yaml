version: v1alpha1
debug: false
persist: true
machine:
    type: controlplane
    token: aaaaaa.aaaaaaaaaaaaaaaa
    ca:
        crt: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUJQekNCOHFBREFnRUNBaEVBazFLemY3RjhrM0k3eVErQndpRkxrakFGQmdNclpYQXdFREVPTUF3R0ExVUUKQ2hNRmRHRnNiM013SGhjTk1qWXhNakk1TWpNME1UQXpXaGNOTXpZeE1qSTJNak0wTVRBeldqQVFNUTR3REFZRApWUVFLRXdWMFlXeHZjekFxTUFVR0F5dGxjQU1oQUptUmJlaVM4eGNGNnU5TEttTGh1RHpoWk9KeWNCQURrZDNXCmpEbXlhWUpBbzJFd1h6QU9CZ05WSFE4QkFmOEVCQU1DQW9Rd0hRWURWUjBsQkJZd0ZBWUlLd1lCQlFVSEF3RUcKQ0NzR0FRVUZCd01DTUE4R0ExVWRFd0VCL3dRRk1BTUJBZjh3SFFZRFZSME9CQllFRklsTWw5Tmk5MWhxeW5EbAo5dmI3NkpONUFBam5NQVVHQXl0bGNBTkJBTGovWnJNaUljSEh6Nkg5d015aFJPcDZlVFozSlJYU2xFNTd4VTBCClR1WUw5TnNmRTZrV3QyaGFBaVpLaHJXVHFWdG4vUzRrU1F3ZVhTWWdjaHJFbVFFPQotLS0tLUVORCBDRVJUSUZJQ0FURS0tLS0tCg==
        key: REDACTED
    certSANs:
        - 10.5.0.21
    features:
        diskQuotaSupport: true
cluster:
    token: aaaaaa.aaaaaaaaaaaaaaaa
    etcd:
        ca:
            crt: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUJmVENDQVNPZ0F3SUJBZ0lRRmQ2TFFLVGRDZmlyUDNxNUFGR1hEREFLQmdncWhrak9QUVFEQWpBUE1RMHcKQ3dZRFZRUUtFd1JsZEdOa01CNFhEVEkyTVRJeU9USXpOREV3TTFvWERUTTJNVEl5TmpJek5ERXdNMW93RHpFTgpNQXNHQTFVRUNoTUVaWFJqWkRCWk1CTUdCeXFHU000OUFnRUdDQ3FHU000OUF3RUhBMElBQkkxZE1lOFZsZHV4Ci8wb0x2YTliQngrdVVteUh3NVdVdmo2U2dxSzdDemphajU1czJ3enl6ek1kbWdvQXlxUDFnYXhWVFo4dkZaejEKQmZUc1l5TU1zNlNqWVRCZk1BNEdBMVVkRHdFQi93UUVBd0lDaERBZEJnTlZIU1VFRmpBVUJnZ3JCZ0VGQlFjRApBUVlJS3dZQkJRVUhBd0l3RHdZRFZSMFRBUUgvQkFVd0F3RUIvekFkQmdOVkhRNEVGZ1FVUmRSajRCd0R0YTFmClBBUDQzaW1jVmdBL2VTVXdDZ1lJS29aSXpqMEVBd0lEU0FBd1JRSWdLWUJuZEhKUlEvd0ZYK2M2dXRwQ0VlSlQKZVIrQmFFV0dlaWZPQ2dWTUxXc0NJUUMxdU1YUkFlRy9YcWpSYVdWRHNKWXFrZWxINXdkRTcrZlA2TDFmendwNQpOdz09Ci0tLS0tRU5EIENFUlRJRklDQVRFLS0tLS0K
            key: REDACTED
---
apiVersion: v1alpha1
kind: DiscoveryIdentityConfig
clusterID: AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=
clusterSecret: AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=
---
apiVersion: v1alpha1
kind: ResolverConfig
hostDNS:
    enabled: true
    forwardKubeDNSToHost: true
---
apiVersion: v1alpha1
kind: VolumeConfig
name: EPHEMERAL
mount:
    secure: true
---
apiVersion: v1alpha1
kind: FilesystemTrimConfig
interval: 168h0m0s
---
apiVersion: v1alpha1
kind: SecurityProfileConfig
workloadIsolation: true
---
apiVersion: v1alpha1
kind: RegistryMirrorConfig
name: ghcr.io
endpoints:
    - url: http://10.5.0.1:5002
---
apiVersion: v1alpha1
kind: RegistryMirrorConfig
name: registry.k8s.io
endpoints:
    - url: http://10.5.0.1:5002
---
apiVersion: v1alpha1
kind: KubeClusterConfig
clusterName: golden
endpoint: https://10.5.0.21:6443
---
apiVersion: v1alpha1
kind: KubeNodeConfig
nodeIP: {}
labels:
    node-role.kubernetes.io/control-plane: ""
    node.kubernetes.io/exclude-from-external-load-balancers: ""
taints:
    node-role.kubernetes.io/control-plane: NoSchedule
---
apiVersion: v1alpha1
kind: KubeletConfig
image: ghcr.io/siderolabs/kubelet:v1.34.3
config:
    evictionHard:
        imagefs.available: 500Mi
        nodefs.available: 500Mi
    imageGCHighThresholdPercent: 100
defaultRuntimeSeccompProfileEnabled: true
---
apiVersion: v1alpha1
kind: KubeNetworkConfig
dnsDomain: cluster.local
podSubnets:
    - 10.244.0.0/16
serviceSubnets:
    - 10.96.0.0/12
---
apiVersion: v1alpha1
kind: KubeAPIServerCAConfig
issuingCA:
    cert: REDACTED_CERTIFICATE
    key: REDACTED_KEY
---
apiVersion: v1alpha1
kind: KubePrismConfig
port: 7445
---
apiVersion: v1alpha1
kind: KubeAggregatorCAConfig
issuingCA:
    cert: REDACTED_CERTIFICATE
    key: REDACTED_KEY
---
apiVersion: v1alpha1
kind: KubeAdmissionControlConfig
name: PodSecurity
configuration:
    apiVersion: pod-security.admission.config.k8s.io/v1alpha1
    defaults:
        audit: restricted
        audit-version: latest
        enforce: baseline
        enforce-version: latest
        warn: restricted
        warn-version: latest
    exemptions:
        namespaces:
            - kube-system
        runtimeClasses: []
        usernames: []
    kind: PodSecurityConfiguration
---
apiVersion: v1alpha1
kind: KubeAuditPolicyConfig
configuration:
    apiVersion: audit.k8s.io/v1
    kind: Policy
    rules:
        - level: Metadata
---
apiVersion: v1alpha1
kind: KubeAuthenticationConfig
configuration:
    anonymous:
        conditions:
            - path: /livez
            - path: /readyz
            - path: /healthz
        enabled: true
    jwt: []
---
apiVersion: v1alpha1
kind: KubeAuthorizerConfig
name: node
type: Node
---
apiVersion: v1alpha1
kind: KubeAuthorizerConfig
name: rbac
type: RBAC
---
apiVersion: v1alpha1
kind: KubeEtcdEncryptionConfig
config:
    resources:
        - providers:
            - secretbox:
                keys:
                    - name: key2
                      secret: AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=
          resources:
            - secrets
---
apiVersion: v1alpha1
kind: KubeServiceAccountConfig
issuer:
    privateKey: REDACTED_KEY
    issuerURL: https://10.5.0.21:6443
---
apiVersion: v1alpha1
kind: KubeAPIServerConfig
extraArgs:
    event-ttl: 4h
image: registry.k8s.io/kube-apiserver:v1.34.3
certExtraSANs:
    - 10.5.0.21
---
apiVersion: v1alpha1
kind: KubeControllerManagerConfig
image: registry.k8s.io/kube-controller-manager:v1.34.3
---
apiVersion: v1alpha1
kind: KubeSchedulerConfig
image: registry.k8s.io/kube-scheduler:v1.34.3
config: {}
---
apiVersion: v1alpha1
kind: KubeProxyConfig
image: registry.k8s.io/kube-proxy:v1.34.3
config: {}
---
apiVersion: v1alpha1
kind: KubeFlannelCNIConfig
backendType: vxlan
backendPort: 4789
---
apiVersion: v1alpha1
kind: KubeCoreDNSConfig
enabled: true
---
apiVersion: v1alpha1
kind: HostnameConfig
hostname: g3
