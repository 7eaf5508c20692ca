locals {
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
