# tflint rules for `make lint`.
plugin "terraform" {
  enabled = true
  preset  = "all"
}

# Examples have variables and outputs in main.tf.
rule "terraform_standard_module_structure" {
  enabled = false
}
