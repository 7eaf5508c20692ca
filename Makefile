# One command per task. `make help` lists them, and `cargo xtask --help` has more. The logic is in xtask/.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
.PHONY: $(shell grep -oE '^[a-z -]+:' Makefile | tr -d :)
# Ignore the caller's CLI configuration: the tasks bring their own.
unexport TF_CLI_CONFIG_FILE
# With huge pages, rustc's allocator saves about 7% of the CPU time in a VM.
ifneq ($(wildcard /sys/kernel/mm/transparent_hugepage),)
export MALLOC_CONF ?= thp:always,metadata_thp:always
endif

require = $(if $(shell command -v $(1)),,$(error $(1) is missing from PATH. Install $(2)))
CHECKED_CARGO = $(call require,cargo,Rust: https://rustup.rs)$(call require,cc,a C compiler such as GCC or Clang)cargo
XTASK = $(CHECKED_CARGO) xtask
BUILD = $(CHECKED_CARGO) build --locked --workspace
CLOUD := digitalocean
CHECKED_CLOUD = $(or $(filter aws digitalocean gcp,$(CLOUD)),$(error `$(CLOUD)` is not supported. Set CLOUD to aws, digitalocean or gcp))
# The AWS SDK needs much memory, and the simulator of AWS needs Python.
PREPARE_AWS = $(XTASK) preflight && $(XTASK) tools python3
BUILD_FOR_CLOUD = $(if $(filter aws,$(CLOUD)),$(PREPARE_AWS) &&) $(BUILD) --bin terraform-provider-inferadb \
	--no-default-features --features terraform-provider-inferadb/$(CHECKED_CLOUD)
MINUTES_aws := 15
MINUTES_digitalocean := 5
MINUTES_gcp := 8
BUILT := $(or $(CARGO_TARGET_DIR),target)/debug
TOOLS := PATH="$(CURDIR)/.build/bin:$$PATH"
# `make flux` downloads schemas and charts into .build/schemas.
PLUGIN := $(TOOLS) INFERADB_SCHEMA_DIR=$(or $(INFERADB_SCHEMA_DIR),.build/schemas) cargo run --quiet --locked --bin flux-inferadb --
# Options of the plugin that also render the charts of Go modules.
RENDER := --releases auto --chart-location '.build/charts/{{.Chart}}-{{.Version}}'

help: ## List these commands
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' Makefile

install: ## Install the Flux plugin and the provider, from a release if there is one (CLOUDS=aws,gcp, OPTIMIZE=1)
	@$(if $(filter command line,$(origin CLOUD)),CLOUDS="$(CLOUD) $(CLOUDS)") scripts/install.sh

quickstart: linux ## Create, upgrade, repair and destroy a cluster in a simulated cloud (KEEP=1 keeps it, CLOUD=aws or gcp)
	@echo 'The first build takes about $(MINUTES_$(CHECKED_CLOUD)) minutes on two cores. The quickstart then runs for about a minute.'
	@$(BUILD_FOR_CLOUD) --bin quickstart $(addprefix --features=quickstart/,$(filter aws gcp,$(CLOUD)))
	@KEEP='$(KEEP)' $(TOOLS) $(BUILT)/quickstart --cloud $(CLOUD)

sandbox: linux ## Run the simulated clouds until Ctrl-C, for your own Terraform
	@$(PREPARE_AWS)
	@$(BUILD) --bin terraform-provider-inferadb --bin sandbox
	@$(TOOLS) $(BUILT)/sandbox

test: linux xtask ## Run the unit tests, the offline checks and the main scenarios through Terraform (TEST=text, TEST=program/text)
	@$(XTASK) test $(TEST)

lint: xtask ## Run the linters
	@$(XTASK) lint

test-all: linux xtask ## Run the linters and all suites, or resume an interrupted run
	@$(XTASK) test --all $(TEST)

test-guide: linux xtask ## Follow the first guide on real Talos nodes in Docker; needs root (COMPONENTS=monitoring,canaries, FROM_COMMIT=3a89cc514, MIRROR=host)
	@$(XTASK) tools flux helm jq kubectl kustomize terraform
	@acceptance-tests/tests/live/guide/run.sh

test-cloud: ## Read a real account and plan in it; with ACCOUNT=ID, test a region's life cycle, which costs money (CLOUD=aws, gcp or digitalocean)
	@$(BUILD_FOR_CLOUD) --bin test-cloud
	@$(TOOLS) $(BUILT)/test-cloud --cloud $(CLOUD) --account '$(ACCOUNT)' --admin-cidr '$(ADMIN_CIDR)' --folder .test-cloud/$(CLOUD)

test-database: ## Test backup, restore and failover on real FoundationDB servers (TEST=restore, RECORD=1)
	@$(XTASK) test --database $(TEST)

test-operator: ## Test reboots, a restore, a resize and failovers between two clusters with FoundationDB's operator; needs root (PROGRAMS=folder, TEST=restore)
	$(if $(PROGRAMS),,$(error Set PROGRAMS to the folder of docs/develop/testing.md))
	@$(XTASK) test --operator '$(abspath $(PROGRAMS))' $(TEST)

test-postgres: ## Test the Django guide with CloudNativePG: a release, a drain, a lost node, a full volume and restores; needs root (PROGRAMS=folder)
	$(if $(PROGRAMS),,$(error Set PROGRAMS to the folder of docs/develop/testing.md))
	@$(XTASK) test --postgres '$(abspath $(PROGRAMS))'

test-apps: ## Test releases, secrets and the handover of a cluster with flux-operator, external-secrets and Vault; needs root (PROGRAMS=folder)
	$(if $(PROGRAMS),,$(error Set PROGRAMS to the folder of docs/develop/testing.md))
	@$(XTASK) test --apps '$(abspath $(PROGRAMS))'

test-egress: ## Test the hosts that an app may reach with Cilium; needs root (PROGRAMS=folder)
	$(if $(PROGRAMS),,$(error Set PROGRAMS to the folder of docs/develop/testing.md))
	@$(XTASK) test --egress '$(abspath $(PROGRAMS))'

test-volumes: ## Test the backups of volumes and etcd with K8up, restic and rclone; needs root (PROGRAMS=folder)
	$(if $(PROGRAMS),,$(error Set PROGRAMS to the folder of docs/develop/testing.md))
	@$(XTASK) test --volumes '$(abspath $(PROGRAMS))'

test-vms: ## Test encryption, a firewall, an upgrade and a rollback on real Talos in QEMU; needs root
	@$(XTASK) test --vms

fuzz: ## Fuzz the parsers, each for ten CPU minutes; needs Linux (TARGET=yaml, CPU_SECONDS=60)
	@$(call require,cargo,Rust: https://rustup.rs)$(call require,c++,a C++ compiler such as GCC or Clang)
	@acceptance-tests/fuzz/run $(or $(CPU_SECONDS),600) $(TARGET)

# The sandbox uses all of 127.0.0.0/8, and /proc.
linux:
	@$(if $(filter Linux,$(shell uname -s)),:,$(error The sandbox needs Linux. Run this command in a container or VM))

# `cargo xtask` would show no progress while it compiles.
xtask:
	@$(BUILD) --bin xtask

flux-live flux-network flux-observability flux-policies:
	@$(XTASK) test --suite $@

fmt: ## Format Rust and Terraform
	@$(XTASK) fmt

docs: ## Generate the pages, tables and code that follow from other files
	@$(XTASK) generate

site: ## Build the documentation as a website with search, in .build/site/html
	@$(XTASK) site

build: ## Build all programs
	$(BUILD) --bins

flux: ## Build and validate all clusters in flux/
	@$(XTASK) flux

flux-diff: ## Show what changed in each cluster since main (BASE=revision, OUTPUT=markdown)
	@$(XTASK) tools kustomize helm charts >&2
	@$(PLUGIN) diff $(RENDER) $(if $(INFERADB_SCHEMA_DIR),,--download) --output $(or $(OUTPUT),terminal) $(or $(BASE),main)

# For the drill's workflow, which compiles nothing where it has credentials.
drill-programs:
	@$(XTASK) tools helm
	$(BUILD) --bin terraform-provider-inferadb --bin flux-inferadb
	@mkdir -p .build/drill
	cp .build/bin/helm target/debug/terraform-provider-inferadb target/debug/flux-inferadb .build/drill

BENCH := startup configs upgrade scale fleet bootstrap
PEERS_startup := terraform-provider-time
PEERS_configs := machinery
PEERS_fleet := kustomize kubectl flate
PEERS_bootstrap := terraform helm kustomize machinery gpg unzip age sops
PEERS = $(strip $(foreach name,$(BENCH),$(PEERS_$(name))))
# `startup` measures the provider with all clouds, and `upgrade` runs on AWS. The others need no cloud's SDK.
BENCH_FEATURES = $(if $(filter startup upgrade,$(BENCH)),,--no-default-features --features terraform-provider-inferadb/digitalocean)

bench: ## Measure the speed of the provider and the Flux plugin; the first build takes 80 CPU minutes (BENCH=scale runs one)
	@$(if $(PEERS),$(XTASK) tools --optimized $(PEERS))
	$(if $(filter startup upgrade scale bootstrap,$(BENCH)),$(BUILD) --release $(BENCH_FEATURES) --bin terraform-provider-inferadb \
		$(if $(filter bootstrap,$(BENCH)),--bin flux-inferadb --bin xtask))
	INFERADB_TEST_TOOLS=.build/bench cargo bench --locked --workspace --no-fail-fast $(BENCH_FEATURES) $(addprefix --bench=,$(BENCH))

release: licenses ## Package both programs for this platform, the modules and the GitOps tree into .build/release; needs 12 GB of memory
	@$(XTASK) release build
	@$(XTASK) release package
	@$(XTASK) release artifact

agent-image: ## Build the image of the database's agent with Docker, and push it (REPOSITORY=ghcr.io/example/fdb-agent, ARCHITECTURE=amd64)
	$(if $(REPOSITORY),,$(error Set REPOSITORY, such as ghcr.io/example/fdb-agent))
	xtask/scripts/image.sh build flux/plugins/agent
	xtask/scripts/image.sh push flux/plugins/agent $(REPOSITORY):$(or $(TAG),$$(git rev-parse HEAD))

licenses: ## Write the licenses of the linked crates to .build/licenses.yaml
	$(CHECKED_CARGO) install --quiet --locked --debug --root .build/packages/licenses cargo-bundle-licenses@5.0.0
	.build/packages/licenses/bin/cargo-bundle-licenses --format yaml --output .build/licenses.yaml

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
