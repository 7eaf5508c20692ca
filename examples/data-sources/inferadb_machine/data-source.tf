data "inferadb_machine" "new" {
  address = "10.8.0.11"
}

output "new_machine" {
  value = data.inferadb_machine.new
}
