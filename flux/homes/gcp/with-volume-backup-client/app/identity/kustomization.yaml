apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: ${APP}
namePrefix: volume-backups- # the app can have its own
resources:
  - ../../../identity
