# The platform team gets forecasts. Whoever is on call is notified when production exceeds its budget.

provider "aws" {
  region = "us-east-1"
}

module "production" {
  source = "../.."

  environment   = "production"
  monthly_limit = 2000
  emails        = ["platform-team@inferadb.com"]
  urgent_emails = ["oncall@inferadb.com"]
}

module "staging" {
  source = "../.."

  environment   = "staging"
  monthly_limit = 600
  emails        = ["platform-team@inferadb.com"]
}
