# talhelper configuration (https://github.com/budimanjojo/talhelper) for machines that the provider does not create, such as bare
# metal: a cluster with production's node pools and patches.
#
#   talhelper gensecret > talsecret.sops.yaml && sops --encrypt --in-place talsecret.sops.yaml
#   talhelper genconfig
#
# talhelper reads the variables from talenv.yaml.
clusterName: ${CLUSTER_NAME}
endpoint: https://${CLUSTER_ADDRESS}:6443
talosVersion: v1.14.1
kubernetesVersion: v1.36.8
allowSchedulingOnControlPlanes: false
clusterPodNets: ["${POD_CIDR}"]
clusterSvcNets: ["${SERVICE_CIDR}"]

nodes:
  - hostname: control-plane-0
    ipAddress: ${CONTROL_PLANE_0}
    controlPlane: true
    installDisk: ${INSTALL_DISK}
  - hostname: control-plane-1
    ipAddress: ${CONTROL_PLANE_1}
    controlPlane: true
    installDisk: ${INSTALL_DISK}
  - hostname: control-plane-2
    ipAddress: ${CONTROL_PLANE_2}
    controlPlane: true
    installDisk: ${INSTALL_DISK}
  - hostname: general-0
    ipAddress: ${GENERAL_0}
    controlPlane: false
    installDisk: ${INSTALL_DISK}
    nodeLabels:
      inferadb.com/pool: general
  - hostname: general-1
    ipAddress: ${GENERAL_1}
    controlPlane: false
    installDisk: ${INSTALL_DISK}
    nodeLabels:
      inferadb.com/pool: general
  - hostname: general-2
    ipAddress: ${GENERAL_2}
    controlPlane: false
    installDisk: ${INSTALL_DISK}
    nodeLabels:
      inferadb.com/pool: general
  - hostname: database-0
    ipAddress: ${DATABASE_0}
    controlPlane: false
    installDisk: ${INSTALL_DISK}
    nodeLabels:
      inferadb.com/pool: database
    patches:
      # Workers can only set their taints when they register.
      - |-
        apiVersion: v1alpha1
        kind: KubeletConfig
        config:
          registerWithTaints:
            - key: dedicated
              value: database
              effect: NoSchedule
  - hostname: database-1
    ipAddress: ${DATABASE_1}
    controlPlane: false
    installDisk: ${INSTALL_DISK}
    nodeLabels:
      inferadb.com/pool: database
    patches:
      # Workers can only set their taints when they register.
      - |-
        apiVersion: v1alpha1
        kind: KubeletConfig
        config:
          registerWithTaints:
            - key: dedicated
              value: database
              effect: NoSchedule
  - hostname: database-2
    ipAddress: ${DATABASE_2}
    controlPlane: false
    installDisk: ${INSTALL_DISK}
    nodeLabels:
      inferadb.com/pool: database
    patches:
      # Workers can only set their taints when they register.
      - |-
        apiVersion: v1alpha1
        kind: KubeletConfig
        config:
          registerWithTaints:
            - key: dedicated
              value: database
              effect: NoSchedule
  - hostname: database-3
    ipAddress: ${DATABASE_3}
    controlPlane: false
    installDisk: ${INSTALL_DISK}
    nodeLabels:
      inferadb.com/pool: database
    patches:
      # Workers can only set their taints when they register.
      - |-
        apiVersion: v1alpha1
        kind: KubeletConfig
        config:
          registerWithTaints:
            - key: dedicated
              value: database
              effect: NoSchedule
  - hostname: database-4
    ipAddress: ${DATABASE_4}
    controlPlane: false
    installDisk: ${INSTALL_DISK}
    nodeLabels:
      inferadb.com/pool: database
    patches:
      # Workers can only set their taints when they register.
      - |-
        apiVersion: v1alpha1
        kind: KubeletConfig
        config:
          registerWithTaints:
            - key: dedicated
              value: database
              effect: NoSchedule
  - hostname: database-5
    ipAddress: ${DATABASE_5}
    controlPlane: false
    installDisk: ${INSTALL_DISK}
    nodeLabels:
      inferadb.com/pool: database
    patches:
      # Workers can only set their taints when they register.
      - |-
        apiVersion: v1alpha1
        kind: KubeletConfig
        config:
          registerWithTaints:
            - key: dedicated
              value: database
              effect: NoSchedule
  - hostname: database-6
    ipAddress: ${DATABASE_6}
    controlPlane: false
    installDisk: ${INSTALL_DISK}
    nodeLabels:
      inferadb.com/pool: database
    patches:
      # Workers can only set their taints when they register.
      - |-
        apiVersion: v1alpha1
        kind: KubeletConfig
        config:
          registerWithTaints:
            - key: dedicated
              value: database
              effect: NoSchedule
  - hostname: database-7
    ipAddress: ${DATABASE_7}
    controlPlane: false
    installDisk: ${INSTALL_DISK}
    nodeLabels:
      inferadb.com/pool: database
    patches:
      # Workers can only set their taints when they register.
      - |-
        apiVersion: v1alpha1
        kind: KubeletConfig
        config:
          registerWithTaints:
            - key: dedicated
              value: database
              effect: NoSchedule
  - hostname: database-8
    ipAddress: ${DATABASE_8}
    controlPlane: false
    installDisk: ${INSTALL_DISK}
    nodeLabels:
      inferadb.com/pool: database
    patches:
      # Workers can only set their taints when they register.
      - |-
        apiVersion: v1alpha1
        kind: KubeletConfig
        config:
          registerWithTaints:
            - key: dedicated
              value: database
              effect: NoSchedule

patches:
  - "@./patches/common/sysctls.yaml"
  - "@./patches/common/logs.yaml"
  - "@./patches/machines/sysctls.yaml"
  - "@./patches/production/hardening.yaml"
  - "@./patches/since-v1.14/common/kubelet.yaml"
  - "@./patches/since-v1.14/production/kubelet.yaml"

controlPlane:
  patches:
    - "@./patches/common/cilium.yaml"
    - "@./patches/since-v1.14/common/no-flannel.yaml"
    - "@./patches/since-v1.14/production/audit.yaml"
    - "@./patches/since-v1.14/production/pod-security.yaml"
    - "@./patches/since-v1.14/production/metrics.yaml"
    - "@./patches/production/talos-api-access.yaml"
