locals {
  patches = "${path.module}/../../talos/patches"

  has_machines = var.profile != "dev"
  is_monitored = contains(["staging", "production"], var.profile)

  all_nodes = compact([
    "common/sysctls.yaml",
    "common/logs.yaml",
    local.has_machines ? "machines/sysctls.yaml" : null,
    local.has_machines ? "production/hardening.yaml" : null,
    "${var.variant}/common/kubelet.yaml",
    local.has_machines ? "${var.variant}/production/kubelet.yaml" : null,
  ])

  control_plane = compact([
    "common/cilium.yaml",
    "${var.variant}/common/no-flannel.yaml",
    local.is_monitored ? "${var.variant}/${var.profile}/audit.yaml" : null,
    local.has_machines ? "${var.variant}/production/pod-security.yaml" : "${var.variant}/dev/single-node.yaml",
    local.is_monitored ? "${var.variant}/production/metrics.yaml" : null,
    local.is_monitored ? "production/talos-api-access.yaml" : null,
  ])

  own       = var.directory == null ? [] : sort(fileset(var.directory, "**/*.{yaml,yml}"))
  misplaced = [for name in local.own : name if !contains([".", "control-plane"], dirname(name))]
}
