# Terraform drops a key that an `object` type lacks, before any validation sees it. So `talos-cluster` takes its nodes as `any`, lets
# this module apply the types and defaults, and refuses the keys that get lost here.
