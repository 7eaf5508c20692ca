# Alertmanager, which dev cannot have.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../../optional/alerts/controllers
patches:
  - target: { kind: HelmRelease, name: kube-prometheus-stack }
    patch: |
      apiVersion: helm.toolkit.fluxcd.io/v2
      kind: HelmRelease
      metadata: { name: any }
      spec:
        values:
          prometheus:
            prometheusSpec: # the defaults, so that they are shortened too
              scrapeInterval: 30s
              evaluationInterval: 30s
              additionalArgs: # a tenth of the default. The alerts of a deleted rule stay open four times as long
                - { name: rules.alert.resend-delay, value: 6s }
          alertmanager:
            alertmanagerSpec:
              additionalArgs: # a tenth of the default. Until it removes a resolved group, a new alert waits for `group_interval`
                - { name: dispatch.maintenance-interval, value: 3s }
            config:
              route: { receiver: notify } # as with Slack, so that the pager only gets pages
              receivers:
                - name: heartbeat
                - name: notify
                - name: page
                  pagerduty_configs:
                    - url: http://10.5.0.1:9099
                      routing_key: test
                      description: "{{ range .Alerts.Firing }}{{ .Labels.alertname }} {{ end }}"
