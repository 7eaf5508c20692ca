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
      alertmanagerSpec:
        priorityClassName: infrastructure
        automountServiceAccountToken: false
        resources:
          requests:
            cpu: 10m
            memory: 64Mi
          limits:
            memory: 256Mi
        # Each receiver adds its Secret. Alertmanager reads the files for each notification, so it starts without them.
        volumes: []
        volumeMounts: []
      config:
        route:
          receiver: page # ../with-slack sends these to `notify` instead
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
            - matchers: ['role = "standby"', 'incident = "serving"', 'alertname != "PublicEndpointDown"']
            # PagerDuty opens one incident for a group. Without the cluster, one region could resolve what another still sees.
            - receiver: page
              matchers: ['severity = "critical"']
              group_by: [cluster, incident]
              repeat_interval: 4h
        # A cause mutes its effects. Nothing mutes failing requests or a full disk, and no alert of an app mutes another's.
        inhibit_rules:
          - source_matchers: ['alertname = "ZoneDown"', &of-platform 'incident !~ "namespace-.+"']
            target_matchers: ['alertname =~ "NodeNotReady|TargetDown|EtcdMemberDown|FoundationDBFaultToleranceLost|.+Degraded"']
          - source_matchers: ['alertname = "PublicEndpointDown"', *of-platform]
            target_matchers: ['incident = "replication"']
          - source_matchers: ['alertname =~ "FoundationDB(Replication.+|BackupAgentsDown|BackupBehind)"', *of-platform]
            target_matchers: ['alertname = "FoundationDBMutationsPilingUp"']
          - source_matchers: ['alertname =~ "ChecksFailing|PublicEndpointDown"', *of-platform]
            target_matchers: ['alertname = "CertificateExpiring"', 'name = "public"']
          - source_matchers: ['alertname =~ "ZoneDown|EtcdNoQuorum|EtcdRefusesWrites|KubernetesAPIDown"', *of-platform]
            target_matchers: ['alertname = "ProbeMissing"']
          - source_matchers: ['alertname = "GatewayDown"', *of-platform]
            target_matchers: ['alertname = "AppDown"']
          - source_matchers: ['sloth_severity = "page"', *of-platform]
            target_matchers: ['sloth_severity = "ticket"']
            equal: [sloth_id]
          - source_matchers: ['alertname = "AppVolumeFilling"']
            target_matchers: ['alertname = "VolumeFilling"']
            equal: [namespace, persistentvolumeclaim]
          # If a page cannot be sent, the missing heartbeat pages.
          - source_matchers: ['alertname = "NotificationsFailing"', 'integration =~ "email|pagerduty"', *of-platform]
            target_matchers: ['alertname = "Watchdog"']
        # The folders in ../with-* fill them, by their position.
        receivers:
          - name: heartbeat
          - name: notify
          - name: page
