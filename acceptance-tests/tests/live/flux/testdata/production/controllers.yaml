# What dev lacks of production. prepareTree copies each of these files to flux/traffic/NAME/kustomization.yaml.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../../optional/canaries/controllers
