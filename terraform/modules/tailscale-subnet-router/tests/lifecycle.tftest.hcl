# Creates all resources, then plans again. Needs an AWS account.

provider "aws" {
  region = "us-east-1"
}

variables {
  name            = "test-nyc1"
  routes          = ["10.10.0.0/16", "10.244.0.0/16"]
  oauth_secret    = "inferadb/test/tailscale-router"
  advertised_tags = ["tag:subnet-router-production"]
}

run "network" {
  module {
    source = "./tests/network"
  }
}

run "create" {
  variables {
    network_id = run.network.network_id
    subnet_ids = run.network.subnet_ids
  }
  assert {
    condition     = length(output.instance_ids) == 2
    error_message = "Each subnet must have a router: ${jsonencode(output.instance_ids)}"
  }
  assert {
    condition     = alltrue([for router in aws_instance.this : router.source_dest_check == false && router.metadata_options[0].http_tokens == "required"])
    error_message = "Routers must forward traffic and require IMDSv2."
  }
  assert {
    condition     = alltrue([for router in aws_instance.this : strcontains(router.user_data, "--advertise-routes='10.10.0.0/16,10.244.0.0/16'")])
    error_message = "All routes must be advertised."
  }
  assert {
    condition     = alltrue([for router in aws_instance.this : strcontains(router.user_data, "--relay-server-port=${aws_vpc_security_group_ingress_rule.relay.from_port}")])
    error_message = "The port of the peer relay must be open."
  }
}

run "plan_without_changes" {
  # The assertion only detects replacements. `terraform test -verbose` prints the plan, and CI requires it to be empty.
  command = plan
  variables {
    network_id = run.network.network_id
    subnet_ids = run.network.subnet_ids
  }
  assert {
    condition     = alltrue([for id in values(output.instance_ids) : id != ""])
    error_message = "The second plan must not replace resources."
  }
}
