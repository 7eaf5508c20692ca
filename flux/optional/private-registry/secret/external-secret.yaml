apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: registry
spec:
  refreshInterval: 1h
  secretStoreRef:
    kind: ClusterSecretStore
    name: ${SECRET_STORE}
  target:
    template:
      type: kubernetes.io/dockerconfigjson
      mergePolicy: Merge # `flux inferadb secrets rotate` waits for the plain values
      data:
        # Clients look up Docker Hub as index.docker.io.
        .dockerconfigjson: |-
          {{- $host := regexReplaceAll "^docker[.]io$" (splitList "/" "${IMAGE_REPOSITORY}" | first) "index.docker.io" -}}
          {{- dict "auths" (dict $host (dict "username" .username "password" .password)) | toJson -}}
  data:
    - secretKey: username
      remoteRef: { key: registry, property: username }
    - secretKey: password
      remoteRef: { key: registry, property: password }
