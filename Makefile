# One command per task. `make help` lists them, and `cargo xtask --help` has more. The logic is in xtask/.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
.PHONY: $(shell grep -oE '^[a-z -]+:' Makefile | tr -d :)
# Ignore the caller's CLI configuration: the tasks bring their own.
unexport TF_CLI_CONFIG_FILE

XTASK = $(if $(shell command -v cargo),cargo xtask,$(error cargo is missing from PATH. Install Rust: https://rustup.rs))
BUILD := cargo build --locked --workspace
CLOUD := digitalocean
# Only AWS needs its SDK, which takes most of the time and memory. It shares its build with the tests.
ONE_CLOUD := --profile quickstart --no-default-features --features terraform-provider-inferadb/$(CLOUD)
BUILD_FOR_CLOUD = $(if $(filter aws,$(CLOUD)),$(XTASK) preflight && $(BUILD),$(BUILD) $(ONE_CLOUD))
BUILT_FOR_CLOUD := target/$(if $(filter aws,$(CLOUD)),debug,quickstart)
TOOLS := PATH="$(CURDIR)/.build/bin:$$PATH"
# `make flux` downloads schemas and charts into .build/schemas.
PLUGIN := $(TOOLS) INFERADB_SCHEMA_DIR=$(or $(INFERADB_SCHEMA_DIR),.build/schemas) cargo run --quiet --locked --package flux-inferadb --
# Options of the plugin that also render the charts of Go modules.
RENDER := --releases auto --chart-location '.build/charts/{{.Chart}}-{{.Version}}'

help: ## List these commands
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' Makefile

install: ## Install the Flux plugin and the provider, from a release if there is one (FROM=source, CLOUDS=docker)
	@scripts/install.sh

quickstart: ## Create a cluster in a simulated cloud and destroy it again (KEEP=1 keeps it, CLOUD=aws or gcp)
	@scripts/check-sandbox-tools.sh '$(CLOUD)'
	@$(BUILD_FOR_CLOUD) --bin terraform-provider-inferadb --bin quickstart
	@KEEP='$(KEEP)' $(BUILT_FOR_CLOUD)/quickstart --cloud $(CLOUD)

sandbox: ## Run the simulated clouds until Ctrl-C, for your own Terraform
	@scripts/check-sandbox-tools.sh aws
	@$(XTASK) preflight
	@$(BUILD) --bin terraform-provider-inferadb --bin sandbox
	@target/debug/sandbox

check: ## Check formatting, lint and run the unit tests; needs only Rust
	@$(XTASK) check

test: ## Also test every feature through Terraform, and check terraform/ and flux/ offline
	@$(XTASK) test $(TEST)

test-all: ## Also test every kill point, OpenTofu throughout, and flux/ with real controllers
	@$(XTASK) test --all $(TEST)

test-cloud: ## Test a region's life cycle in a real account, which costs money (CLOUD=aws, gcp or digitalocean)
	@scripts/check-sandbox-tools.sh '$(CLOUD)'
	@$(BUILD_FOR_CLOUD) --bin terraform-provider-inferadb --bin test-cloud
	@$(BUILT_FOR_CLOUD)/test-cloud --cloud $(CLOUD) --account '$(ACCOUNT)' --folder .test-cloud/$(CLOUD)

test-database: ## Test backup, restore and failover on real FoundationDB servers (TEST=restore, RECORD=1)
	@$(XTASK) test --database $(TEST)

flux-full flux-live flux-network flux-observability flux-operations flux-policies:
	@$(XTASK) test --suite $@

fmt: ## Format all sources, and wrap prose and comments
	@$(XTASK) fmt

docs: ## Generate all pages and tables
	@$(XTASK) docs

build: ## Build all programs
	$(BUILD) --bins

flux: ## Build and validate all clusters in flux/
	@$(XTASK) flux

flux-diff: ## Show what changed in each cluster since main (BASE=revision, OUTPUT=markdown)
	@$(XTASK) tools kustomize helm charts >&2
	@$(PLUGIN) diff $(RENDER) --output $(or $(OUTPUT),terminal) $(or $(BASE),main)

mirror: ## Put the provider into a local mirror for `terraform init` (FROM=source, CLOUDS=docker)
	@scripts/mirror.sh

# For the drill's workflow, which compiles nothing where it has credentials.
drill-programs:
	@$(XTASK) tools helm
	cargo build --locked --package terraform-provider-inferadb --package flux-inferadb
	@mkdir -p .build/drill
	cp .build/bin/helm target/debug/terraform-provider-inferadb target/debug/flux-inferadb .build/drill

bench: ## Measure the speed of the provider and the Flux plugin; the first build takes half an hour
	@$(XTASK) tools --optimized kustomize kubectl flate terraform-provider-time machinery
	$(BUILD) --release --bins
	INFERADB_TEST_TOOLS=.build/bench cargo bench --locked --workspace --bench '*'

release: ## Build and package the provider and the Flux plugin for this platform into .build/release
	@$(XTASK) release build
	@$(XTASK) release package

sbom: ## Write the dependencies of the provider and the plugin to .build/sbom.cdx.json; needs Trivy
	@mkdir -p .build
	trivy filesystem --quiet --format cyclonedx --output .build/sbom.cdx.json Cargo.lock

objects:
	@$(XTASK) tools kustomize helm charts
	$(if $(INFERADB_SCHEMA_DIR),,$(PLUGIN) schemas)
	$(PLUGIN) build $(RENDER) > .build/objects.yaml

scan: objects ## Scan the repository and the images in flux/ for vulnerabilities; needs Trivy
	xtask/scripts/scan.sh .build/objects.yaml

images: objects ## Check that the images in flux/ exist for amd64 and arm64; needs skopeo and jq
	xtask/scripts/check-architectures.sh .build/objects.yaml

clean: ## Delete build results and downloads in this directory
	rm -rf target .build
