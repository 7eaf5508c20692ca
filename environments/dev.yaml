# Your own values for dev. After a change, run `flux inferadb init dev` and commit the result.
# Sizes and versions are in terraform/environments/dev/terraform.tfvars.

# Registry and path that contain the images engine, control and dashboard.
image_repository: "ghcr.io/inferadb"

# Identity that signs the images with cosign.
image_signer: "https://github.com/inferadb/deploy/.github/workflows/sign-image.yaml@refs/heads/main"
