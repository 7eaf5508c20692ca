output "environment" {
  value = provider::inferadb::parse_id("production/aws/us-east-1/nyc1/prod-nyc1").environment
}
