apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: preemption-handler
  namespace: kube-system
spec:
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: preemption-handler
  template:
    metadata:
      labels:
        app.kubernetes.io/name: preemption-handler
    spec:
      # It uses the kubelet's certificate, which can only change this node and evict its pods. No role or admission policy can
      # limit the evictions of a service account in that way.
      automountServiceAccountToken: false
      priorityClassName: system-node-critical
      hostNetwork: true # other pods cannot reach the metadata service
      terminationGracePeriodSeconds: 1
      nodeSelector:
        node.kubernetes.io/lifecycle: spot
      tolerations:
        - operator: Exists
      securityContext:
        runAsUser: 0 # owns the certificate
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: handler
          image: public.ecr.aws/aws-cli/aws-cli:2.36.7 # for its Bash, curl and jq
          command: [bash, /scripts/drain.sh]
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef: { fieldPath: spec.nodeName }
          resources:
            requests: { cpu: 10m, memory: 16Mi }
            limits: { memory: 128Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: scripts, mountPath: /scripts }
            - { name: ca, mountPath: /ca }
            - { name: certificate, mountPath: /var/lib/kubelet/pki, readOnly: true } # has a link with this path
      volumes:
        - name: scripts
          configMap: { name: preemption-handler }
        - name: ca
          configMap: { name: kube-root-ca.crt }
        - name: certificate
          hostPath: { path: /var/lib/kubelet/pki, type: Directory }
