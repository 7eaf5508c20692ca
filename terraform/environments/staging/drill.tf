# A drill adds its region to those in `var.regions`, and changes none of them.

# Records in the state which regions a drill has created: the plugin deletes no others. Everything in a region depends on
# this, so it is created first and deleted last.
resource "terraform_data" "drill" {
  for_each = var.drill_regions
}

locals {
  # A record without failover cannot share its name.
  drill_is_secondary = contains(values(var.regions)[*].failover, "PRIMARY")

  region_values = merge(
    { for name, region in var.regions : name => merge(region, { has_dns_record = true }) },
    {
      for name in keys(terraform_data.drill) : name => merge(var.drill_regions[name], {
        failover         = "SECONDARY"
        has_dns_record   = local.drill_is_secondary
        force_destroy    = true
        talos_patches    = "since-v1.14"
        oidc_issuer_url  = null
        node_generations = null
        ca_generation    = null
        restore_from     = null

        cert_sans                    = null
        api_hostname                 = null
        image                        = null
        registry_credentials         = null
        gcp                          = null
        ingress_size_unit            = null
        ingress_idle_timeout_seconds = null
        aws                          = null
      })
    },
  )
}
