# A container of its own, without a probe: a flood of requests must not take the status away from the gate.
- op: add
  path: /spec/template/spec/containers/-
  value:
    name: epoch
    image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
    command: [tini, -g, --, /agent/fdb-agent, epochs, /epochs]
    ports:
      - name: epoch
        containerPort: 8081
    resources:
      requests:
        cpu: 5m
        memory: 16Mi
      limits:
        memory: 128Mi
    securityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities:
        drop: [ALL]
    volumeMounts:
      - { name: agent, mountPath: /agent, readOnly: true }
      - { name: epochs, mountPath: /epochs }
