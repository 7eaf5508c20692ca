apiVersion: apps/v1
kind: Deployment
metadata: { name: exporter }
spec:
  selector: { matchLabels: { app: exporter } }
  template:
    metadata: { labels: { app: exporter } }
    spec:
      containers:
        - name: exporter
          image: ghcr.io/acme/exporter:1.0.0
          ports: [{ name: first, containerPort: 9001 }, { name: second, containerPort: 9002 }]
---
apiVersion: v1
kind: Service
metadata: { name: exporter, labels: { service: exporter } }
spec:
  selector: { app: exporter }
  ports: [{ name: open, port: 9002, targetPort: first }, { name: closed, port: 9001, targetPort: 9002 }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: exporter }
spec:
  podSelector: { matchLabels: { app: exporter } }
  ingress:
    - from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }]
      ports: [{ port: 9001 }]
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: { name: open-pod }
spec:
  selector: { matchLabels: { app: exporter } }
  podMetricsEndpoints: [{ port: first }]
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: { name: blocked-pod }
spec:
  selector: { matchLabels: { app: exporter } }
  podMetricsEndpoints: [{ port: second }]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: { name: open-port }
spec:
  selector: { matchLabels: { service: exporter } }
  endpoints: [{ port: open }]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: { name: blocked-port }
spec:
  selector: { matchLabels: { service: exporter } }
  endpoints: [{ port: closed }]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: { name: blocked-target }
spec:
  selector: { matchLabels: { service: exporter } }
  endpoints: [{ targetPort: 9002 }]
