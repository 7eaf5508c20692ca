# production-nyc1-blue-spot--a
output "group" {
  value = provider::inferadb::group_name("production/gcp/us-east4/nyc1/blue", "spot", "us-east4-a")
}
