# Only components add to this layer: flux/optional/README.md
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: []
