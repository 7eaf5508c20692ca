apiVersion: monitoring.coreos.com/v1
kind: Prometheus
metadata: { name: monitoring }
spec:
  {{- pick .Values.prometheus.prometheusSpec "additionalArgs" "enforcedNamespaceLabel" "excludedFromEnforcement" "externalLabels" "scrapeInterval" "evaluationInterval" "resources" | toYaml | nindent 2 }}
  serviceAccountName: monitoring
  securityContext: {{ include "podSecurity" . }}
  podMonitorSelector: {}
  podMonitorNamespaceSelector: {}
  probeSelector: {}
  ruleSelector: {}
  ruleNamespaceSelector: {}
  alerting:
    alertmanagers:
      - { namespace: monitoring, name: alertmanager-operated, port: web }
