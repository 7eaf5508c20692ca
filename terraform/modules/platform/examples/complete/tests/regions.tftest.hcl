# Both providers are mocked, so this needs no cloud and no Git repository.

mock_provider "aws" {}

mock_provider "inferadb" {
  mock_resource "inferadb_region" {
    defaults = {
      id              = "trial/digitalocean/nyc1/nyc1"
      ingress_address = "203.0.113.10"
    }
  }

  mock_resource "inferadb_cluster" {
    defaults = {
      id = "trial/digitalocean/nyc1/nyc1/trial-nyc1"
    }
  }
}

override_resource {
  target = module.platform["fra1"].module.region.inferadb_region.this
  values = {
    id              = "trial/digitalocean/fra1/fra1"
    ingress_address = "203.0.113.30"
  }
}

variables {
  zone_id          = "Z0123456789"
  controller_token = "token"
  webhook_url      = "https://pager.example.com"
}

run "each_region_gets_its_record" {
  assert {
    condition     = keys(aws_route53_record.hello) == ["fra1", "nyc1", "sfo1"]
    error_message = "Each region needs one record."
  }

  assert {
    condition     = aws_route53_record.hello["fra1"].records == toset(["203.0.113.30"])
    error_message = "A record must lead to the load balancer of its own region."
  }
}
