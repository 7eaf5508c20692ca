apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kube-prometheus-stack
  namespace: monitoring
spec:
  values:
    defaultRules:
      rules:
        alertmanager: true
      disabled:
        PrometheusNotConnectedToAlertmanagers: false
    alertmanager:
      enabled: true
      podDisruptionBudget:
        enabled: true
      alertmanagerSpec:
        replicas: 2 # they share silences, which are lost if both stop
        podAntiAffinityTopologyKey: topology.kubernetes.io/zone
        priorityClassName: infrastructure
        automountServiceAccountToken: false
        resources:
          requests:
            cpu: 10m
            memory: 64Mi
          limits:
            memory: 256Mi
        # Alertmanager reads the files for each notification, so it starts without them, and one receiver works without the other.
        volumes:
          - name: slack
            secret:
              secretName: slack
              optional: true
          - name: pagerduty
            secret:
              secretName: pagerduty
              optional: true
        volumeMounts:
          - name: slack
            mountPath: /etc/receivers/slack
            readOnly: true
          - name: pagerduty
            mountPath: /etc/receivers/pagerduty
            readOnly: true
      config:
        route:
          receiver: slack
          group_by: [cluster, namespace, alertname]
          routes:
            - receiver: "null"
              matchers: ['alertname =~ "Watchdog|InfoInhibitor"']
            - receiver: critical
              matchers: ['severity = "critical"']
        receivers:
          - name: "null"
          - name: slack
            slack_configs: &slack
              - api_url: https://slack.com/api/chat.postMessage
                http_config:
                  authorization:
                    credentials_file: /etc/receivers/slack/token
                channel: alerts
                text: "{{ range .Alerts }}{{ or .Annotations.description .Annotations.summary }}\n{{ end }}"
                send_resolved: true
          - name: critical
            slack_configs: *slack
            pagerduty_configs:
              - routing_key_file: /etc/receivers/pagerduty/routing_key
                severity: critical
