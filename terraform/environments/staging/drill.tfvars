# Adds a region to staging for a disaster recovery drill:
#
#   terraform apply -var-file=drill.tfvars    # start the drill
#   terraform apply                           # delete the region again, with its volumes and the content of its buckets

drill_regions = {
  sfo1 = { cidr_block = "10.40.0.0/16", pod_cidr = "10.140.0.0/16", service_cidr = "10.240.0.0/16" }
}
