# Creates all resources, then plans again. Needs an AWS account.

provider "aws" {
  region = "us-east-1"
}

variables {
  zone           = "child.test.inferadb.com"
  incident_email = "security@inferadb.com"
  records        = { docs = { name = "docs", type = "CNAME", values = ["pages.example.com"] } }
}

run "parent" {
  module {
    source = "./tests/parent"
  }
}

run "create" {
  variables {
    parent = { zone_id = run.parent.zone_id }
  }
  assert {
    condition     = aws_route53_record.caa[0].records == toset(["0 issue \"letsencrypt.org\"", "0 iodef \"mailto:security@inferadb.com\""])
    error_message = "Only Let's Encrypt must be allowed to issue certificates: ${jsonencode(aws_route53_record.caa[0].records)}"
  }
  assert {
    condition     = aws_route53_record.delegation[0].zone_id == var.parent.zone_id && aws_route53_record.this["docs"].name == "docs.child.test.inferadb.com"
    error_message = "The parent must delegate to the zone, and record names must be inside the zone."
  }
}

run "plan_without_changes" {
  # The assertion only detects replacements. `terraform test -verbose` prints the plan, and CI requires it to be empty.
  command = plan
  variables {
    parent = { zone_id = run.parent.zone_id }
  }
  assert {
    condition     = output.zone_id != ""
    error_message = "The second plan must not replace resources."
  }
}
