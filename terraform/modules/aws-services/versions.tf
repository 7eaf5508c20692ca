terraform {
  required_version = ">= 1.11"

  required_providers {
    # Used by the child modules.
    # tflint-ignore: terraform_unused_required_providers
    aws = {
      source  = "hashicorp/aws"
      version = "~> 6.40"
    }
  }
}
