# ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/REGION_NAME/NAME
terraform import inferadb_fdb_backup.prod production/aws/us-east-1/nyc1/inferadb-prod-fdb-backup
