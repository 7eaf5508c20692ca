# Sends logs as JSON lines to a collector on the same node: Talos services to port 6050, the kernel to port 6051. Talos
# buffers logs and sends them when one starts.
machine:
  logging:
    destinations:
      - endpoint: tcp://127.0.0.1:6050/
        format: json_lines
---
apiVersion: v1alpha1
kind: KmsgLogConfig
name: alloy
url: tcp://127.0.0.1:6051/
