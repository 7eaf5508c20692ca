# Terraform drops a key that an `object` type lacks, before any validation sees it. So `talos-cluster` takes its nodes as `any`, checks
# them, and lets this module apply the types and defaults.
