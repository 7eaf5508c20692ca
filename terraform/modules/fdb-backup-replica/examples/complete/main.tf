# The second account, in the region's `backup_replica_region`.
provider "aws" {
  region = "us-west-2"
}

module "replica" {
  source = "../.."

  name              = "inferadb-production-nyc1-fdb-backup-replica-usw2"
  source_account_id = "210987654321"
}
