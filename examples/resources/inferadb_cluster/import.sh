# ENVIRONMENT/PROVIDER_TYPE/PROVIDER_REGION/REGION_NAME/NAME
terraform import inferadb_cluster.prod_nyc1 production/aws/us-east-1/nyc1/prod-nyc1
