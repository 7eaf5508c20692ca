apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kube-prometheus-stack
  namespace: monitoring
spec:
  values:
    prometheus:
      prometheusSpec:
        additionalAlertRelabelConfigs:
          - target_label: role
            replacement: ${DATABASE_ROLE}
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
          - name: heartbeat
            secret:
              secretName: heartbeat
              optional: true
        volumeMounts:
          - name: heartbeat
            mountPath: /etc/receivers/heartbeat
            readOnly: true
          - name: slack
            mountPath: /etc/receivers/slack
            readOnly: true
          - name: pagerduty
            mountPath: /etc/receivers/pagerduty
            readOnly: true
      config:
        route:
          receiver: slack
          group_by: [cluster, alertname]
          group_wait: 30s
          group_interval: 5m
          repeat_interval: 12h
          routes:
            - receiver: heartbeat
              matchers: ['alertname = "Watchdog"']
              group_wait: 0s
              group_interval: 30s
              repeat_interval: 50s
            # A standby serves no clients. Its probe is about the active region.
            - receiver: slack
              matchers: ['role = "standby"', 'incident = "serving"', 'alertname != "PublicEndpointDown"']
            # PagerDuty opens one incident for a group. Both regions see these, and send the same key.
            - receiver: page
              matchers: ['severity = "critical"', 'incident =~ "serving|replication|database-ca"']
              group_by: [environment, incident]
              # Prometheus repeats resolved alerts for 15 minutes, which keeps their group. The next outage waits for this interval.
              group_interval: 30s
              repeat_interval: 30m # reopens it if only the other region has resolved it
            - receiver: page
              matchers: ['severity = "critical"']
              group_by: [cluster, incident]
              group_interval: 30s
              repeat_interval: 4h
        # A cause mutes its effects. Nothing mutes failing requests or a full disk.
        inhibit_rules:
          - source_matchers: ['alertname = "ZoneDown"']
            target_matchers: ['alertname =~ "NodeNotReady|TargetDown|EtcdMemberDown|FoundationDBFaultToleranceLost|.+Degraded"']
          - source_matchers: ['alertname = "PublicEndpointDown"']
            target_matchers: ['incident = "replication"']
          - source_matchers: ['alertname =~ "FoundationDB(Replication.+|BackupAgentsDown|BackupBehind)"']
            target_matchers: ['alertname = "FoundationDBMutationsPilingUp"']
          - source_matchers: ['alertname =~ "ChecksFailing|PublicEndpointDown"']
            target_matchers: ['alertname = "CertificateExpiring"', 'name = "public"']
          - source_matchers: ['alertname =~ "ZoneDown|EtcdNoQuorum|EtcdRefusesWrites|KubernetesAPIDown"']
            target_matchers: ['alertname = "ProbeMissing"']
          - source_matchers: ['sloth_severity = "page"']
            target_matchers: ['sloth_severity = "ticket"']
            equal: [sloth_id]
          # If PagerDuty cannot be notified, the missing heartbeat pages.
          - source_matchers: ['alertname = "NotificationsFailing"', 'integration = "pagerduty"']
            target_matchers: ['alertname = "Watchdog"']
        receivers:
          - name: heartbeat
            webhook_configs:
              - url_file: /etc/receivers/heartbeat/url
                send_resolved: false
          - name: slack
            slack_configs: &slack
              - api_url: https://slack.com/api/chat.postMessage
                http_config:
                  authorization:
                    credentials_file: /etc/receivers/slack/token
                channel: alerts
                text: |-
                  {{ range .Alerts }}*{{ .Labels.alertname }}*{{ with .Annotations }} {{ .summary }} {{ .description }}
                  <{{ .runbook_url }}|Runbook> <{{ .dashboard_url }}|Dashboard>
                  {{ end }}{{ end }}
                send_resolved: true
          - name: page
            slack_configs: *slack
            pagerduty_configs:
              - routing_key_file: /etc/receivers/pagerduty/routing_key
                severity: critical
                description: "{{ range .Alerts.Firing }}{{ .Labels.alertname }} in {{ .Labels.cluster }}: {{ .Annotations.summary }} {{ end }}"
                links:
                  - { text: Runbook, href: "{{ (index .Alerts 0).Annotations.runbook_url }}" }
                  - { text: Dashboard, href: "{{ (index .Alerts 0).Annotations.dashboard_url }}" }
