apiVersion: v1
kind: Service
metadata:
  name: pod-identity-webhook
  namespace: pod-identity-webhook
spec:
  selector:
    app.kubernetes.io/name: pod-identity-webhook
  ports:
    - name: https
      port: 443
      targetPort: https
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: pod-identity-webhook
  annotations:
    cert-manager.io/inject-ca-from: pod-identity-webhook/serving
webhooks:
  - name: pod-identity-webhook.amazonaws.com
    failurePolicy: Ignore # the policy `role-token` refuses pods that cannot run without a role
    timeoutSeconds: 5
    reinvocationPolicy: IfNeeded # for sidecars that other webhooks add
    sideEffects: None
    admissionReviewVersions: [v1beta1] # the only one that this version answers
    clientConfig:
      service:
        name: pod-identity-webhook
        namespace: pod-identity-webhook
        path: /mutate
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values: [pod-identity-webhook]
    rules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
