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
