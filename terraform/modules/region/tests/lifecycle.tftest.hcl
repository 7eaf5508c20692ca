# Creates, updates and destroys the resources. Needs a cloud. Set `TF_VAR_cidr_block` to a free CIDR block.

provider "inferadb" {
  environment = "test"
}

variables {
  name = "nyc1"
}

run "create" {
  assert {
    condition     = output.id == "test/aws/us-east-1/nyc1"
    error_message = "Unexpected ID: ${output.id}"
  }
  assert {
    condition     = length(output.subnet_ids) == 3 && length(output.zones) == 3
    error_message = "The region must have a subnet in each of three zones: ${jsonencode(output.subnet_ids)}"
  }
  assert {
    condition     = output.ingress_address != "" && output.fqdn == null
    error_message = "Without `dns`, there must be an address but no DNS record."
  }
}

run "plan_without_changes" {
  # The assertion only detects replacements. `terraform test -verbose` prints the plan, and CI requires it to be empty.
  command = plan
  assert {
    condition     = output.network_id != "" && output.ingress_address != ""
    error_message = "The second plan must not replace resources."
  }
}

run "add_dns_records" {
  variables {
    dns = [
      { zone = "inferadb.com", record = "api", failover = "PRIMARY", health_check = {} },
      { zone = "inferadb.com" },
      { zone = "inferadb.com", record = "*.shop" },
    ]
  }
  assert {
    condition     = output.fqdn == "api.inferadb.com" && length(inferadb_region.this.dns) == 3
    error_message = "A DNS record is missing: ${jsonencode(inferadb_region.this.dns)}"
  }
}
