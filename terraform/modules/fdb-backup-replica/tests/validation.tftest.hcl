# Checks the validation of variables. Needs no account.

mock_provider "aws" {}

variables {
  name              = "inferadb-test-nyc1-fdb-backup-replica-usw2"
  source_account_id = "210987654321"
}

run "wildcards_as_accounts" {
  command = plan
  variables {
    source_account_id  = "*"
    reader_account_ids = ["*"]
  }
  expect_failures = [var.source_account_id, var.reader_account_ids]
}
