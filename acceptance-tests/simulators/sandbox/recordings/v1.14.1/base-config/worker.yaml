version: v1alpha1
debug: false
persist: true
machine:
    type: worker
    token: aaaaaa.aaaaaaaaaaaaaaaa
    ca:
        crt: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUJQekNCOHFBREFnRUNBaEVBazFLemY3RjhrM0k3eVErQndpRkxrakFGQmdNclpYQXdFREVPTUF3R0ExVUUKQ2hNRmRHRnNiM013SGhjTk1qWXhNakk1TWpNME1UQXpXaGNOTXpZeE1qSTJNak0wTVRBeldqQVFNUTR3REFZRApWUVFLRXdWMFlXeHZjekFxTUFVR0F5dGxjQU1oQUptUmJlaVM4eGNGNnU5TEttTGh1RHpoWk9KeWNCQURrZDNXCmpEbXlhWUpBbzJFd1h6QU9CZ05WSFE4QkFmOEVCQU1DQW9Rd0hRWURWUjBsQkJZd0ZBWUlLd1lCQlFVSEF3RUcKQ0NzR0FRVUZCd01DTUE4R0ExVWRFd0VCL3dRRk1BTUJBZjh3SFFZRFZSME9CQllFRklsTWw5Tmk5MWhxeW5EbAo5dmI3NkpONUFBam5NQVVHQXl0bGNBTkJBTGovWnJNaUljSEh6Nkg5d015aFJPcDZlVFozSlJYU2xFNTd4VTBCClR1WUw5TnNmRTZrV3QyaGFBaVpLaHJXVHFWdG4vUzRrU1F3ZVhTWWdjaHJFbVFFPQotLS0tLUVORCBDRVJUSUZJQ0FURS0tLS0tCg==
        key: ""
    certSANs:
        - 10.5.0.21
    features:
        diskQuotaSupport: true
cluster:
    token: aaaaaa.aaaaaaaaaaaaaaaa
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
acceptedCAs:
    - REDACTED_CERTIFICATE
---
apiVersion: v1alpha1
kind: KubePrismConfig
port: 7445
---
apiVersion: v1alpha1
kind: HostnameConfig
hostname: NODE_NAME
