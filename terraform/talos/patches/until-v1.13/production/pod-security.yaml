# Default Pod Security level: `restricted` instead of Talos' `baseline`. Namespaces can choose another level with labels. As in
# Talos' defaults, `kube-system` is exempt.
cluster:
  apiServer:
    admissionControl:
      - name: PodSecurity
        configuration:
          apiVersion: pod-security.admission.config.k8s.io/v1
          kind: PodSecurityConfiguration
          defaults:
            enforce: restricted
            enforce-version: latest
            audit: restricted
            audit-version: latest
            warn: restricted
            warn-version: latest
