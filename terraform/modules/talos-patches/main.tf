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
    var.pod_encryption ? "common/cilium.yaml" : "dev/cilium-unencrypted.yaml",
    "${var.variant}/common/no-flannel.yaml",
    local.is_monitored ? "${var.variant}/${var.profile}/audit.yaml" : null,
    local.has_machines ? "${var.variant}/production/pod-security.yaml" : "${var.variant}/dev/single-node.yaml",
    local.is_monitored ? "${var.variant}/production/metrics.yaml" : null,
    local.is_monitored ? "production/talos-api-access.yaml" : null,
  ])

  # The provider has Cilium's manifests too. A plan would print over a thousand lines of them, so it only gets their version.
  cilium = "apiVersion: inferadb.com/v1alpha1\nkind: Cilium\nversion: ${split(" ", file("${local.patches}/common/cilium.yaml"))[2]}\n"
  references = {
    "common/cilium.yaml"          = local.cilium
    "dev/cilium-unencrypted.yaml" = "${local.cilium}encryption: false\n"
  }

  own       = var.directory == null ? [] : sort(fileset(var.directory, "**/*.{yaml,yml}"))
  misplaced = [for name in local.own : name if !contains([".", "control-plane"], dirname(name))]

  # The provider's errors name the source. It is last, so that their lines are those of the file.
  own_texts = {
    for name in local.own : name => "${trimsuffix(file("${var.directory}/${name}"), "\n")}\n# Source: ${replace(var.directory, "/^(\\.\\.?/)+/", "")}/${name}\n"
  }

  # Talos has the document since v1.12.
  mirrors = [for registry, urls in var.registry_mirrors : var.variant == "since-v1.14" ? yamlencode({
    apiVersion = "v1alpha1"
    kind       = "RegistryMirrorConfig"
    name       = registry
    endpoints  = [for url in urls : { url = url, overridePath = true }]
    }) : yamlencode({
    machine = { registries = { mirrors = { (registry) = { endpoints = urls, overridePath = true } } } }
  })]

  trusted_roots = [for pem in var.ca_certificates[*] : yamlencode({
    apiVersion   = "v1alpha1"
    kind         = "TrustedRootsConfig"
    name         = "ca-certificates"
    certificates = pem
  })]

  # The document replaces that of Talos, so it repeats Talos' anonymous health checks.
  oidc = [for oidc in var.oidc[*] : yamlencode({
    apiVersion = "v1alpha1"
    kind       = "KubeAuthenticationConfig"
    configuration = {
      anonymous = { enabled = true, conditions = [for path in ["/livez", "/readyz", "/healthz"] : { path = path }] }
      jwt = [{
        issuer = merge(
          { url = oidc.issuer_url, audiences = [oidc.client_id] },
          { for pem in oidc.certificate_authority[*] : "certificateAuthority" => pem },
        )
        claimMappings = {
          # Without the prefix, the issuer could name a service account or a node.
          username = { claim = oidc.username_claim, prefix = "oidc:" }

          # Only listed groups count: one that happens to be called `admins` must not get that role. Issuers send a single
          # group as a string, and none as no claim.
          groups = { expression = join(" + ", [
            for role, groups in oidc.roles : format(
              "(%[1]s.exists(group, type(%[2]s) == string ? group == %[2]s : group in %[2]s) ? [%[3]s] : [])",
              jsonencode(groups),
              "dyn(claims[?${jsonencode(oidc.groups_claim)}].orValue([]))",
              jsonencode("inferadb:${replace(role, "_", "-")}"),
            ) if length(groups) > 0
          ]) }
        }
      }]
    }
  })]
}
