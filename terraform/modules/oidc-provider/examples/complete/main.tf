provider "aws" {
  region = "us-east-1"
}

module "oidc_provider" {
  source = "../.."

  url             = "https://inferadb-oidc-example.s3.us-west-2.amazonaws.com"
  bucket          = "inferadb-oidc-example"
  provider_region = "us-west-2"
  documents       = { ".well-known/openid-configuration" = "{}", "openid/v1/jwks" = "{\"keys\":[]}" }
}
