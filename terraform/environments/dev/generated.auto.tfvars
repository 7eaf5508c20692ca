# Generated from environments/dev.yaml by `flux inferadb init dev`. Do not edit.

image_repository = "ghcr.io/inferadb"
