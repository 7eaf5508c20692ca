# Invalid values fail during plan.

provider "aws" {
  region = "us-east-1"
}

variables {
  url             = "https://inferadb-oidc-example.s3.us-west-2.amazonaws.com"
  bucket          = "inferadb-oidc-example"
  provider_region = "us-west-2"
  documents       = { ".well-known/openid-configuration" = "{}", "openid/v1/jwks" = "{\"keys\":[]}" }
}

run "refuses_the_url_of_another_bucket" {
  command = plan
  variables {
    url = "https://other.s3.us-west-2.amazonaws.com"
  }
  expect_failures = [var.url]
}
