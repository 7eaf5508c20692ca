# Invalid values fail during plan.

variables {
  profile = "production"
}

run "refuses_an_unknown_profile" {
  command = plan
  variables {
    profile = "prod"
  }
  expect_failures = [var.profile]
}

run "refuses_an_unknown_variant" {
  command = plan
  variables {
    variant = "v1.14"
  }
  expect_failures = [var.variant]
}

run "refuses_an_unknown_role" {
  command = plan
  variables {
    oidc = { issuer_url = "https://example.com", client_id = "a", roles = { admin = ["a"] } }
  }
  expect_failures = [var.oidc]
}

run "refuses_oidc_for_an_older_cluster" {
  command = plan
  variables {
    variant = "until-v1.13"
    oidc    = { issuer_url = "https://example.com", client_id = "a", roles = { admins = ["a"] } }
  }
  expect_failures = [var.oidc]
}
