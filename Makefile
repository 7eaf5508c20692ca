# One command per task. Each builds what it needs and names missing tools. `make help` lists the commands.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory
# Ignore the caller's CLI configuration: the scripts bring their own.
unexport TF_CLI_CONFIG_FILE

BUILD := .build
TOFU  := $(BUILD)/bin/tofu

# Programs that tests compare our results with. Each builds from a go.mod under acceptance-tests/tools.
# Talos' machine config library, once for each .mod file: .build/machinery/v1.14 and so on.
MACHINERY := $(patsubst acceptance-tests/tools/machinery/%.mod,$(BUILD)/machinery/%,$(wildcard acceptance-tests/tools/machinery/v*.mod))
# kustomize and helm in the versions that Flux links, and the build code of kustomize-controller.
KUSTOMIZE := $(BUILD)/bin/kustomize
HELM := $(BUILD)/bin/helm
FLUX_ORACLE := $(BUILD)/bin/flux-oracle
# The API server's validation of custom resources.
CRD_ORACLE := $(BUILD)/bin/crd-oracle

# Documentation and lint.
TFPLUGINDOCS := $(BUILD)/bin/tfplugindocs
TERRAFORM_DOCS := $(BUILD)/bin/terraform-docs
TFLINT := $(BUILD)/bin/tflint
VALE := $(BUILD)/bin/vale
ACTIONLINT := $(BUILD)/bin/actionlint
CILIUM := $(BUILD)/cilium.yaml

# The Helm charts that Go modules contain, as NAME-VERSION.
CHARTS := $(BUILD)/charts
# Definitions and charts that no Go module contains (docs/flux-plugin.md). They are optional.
SCHEMAS := $(or $(INFERADB_SCHEMA_DIR),../shared/schemas)

# The S3 server of backup stores in the Docker tests.
VERSITYGW := $(BUILD)/bin/versitygw

# Not part of `make tools`: they take minutes to build, and only `make test-kubernetes`, `make flux-network`, `make flux-full` and `make bench` use them.
KUBE_APISERVER := $(BUILD)/bin/kube-apiserver
KUBECTL := $(BUILD)/bin/kubectl
ETCD := $(BUILD)/bin/etcd
NETWORK_ORACLE := $(BUILD)/bin/network-oracle
KYVERNO := $(BUILD)/bin/kyverno
FLATE := $(BUILD)/bin/flate
TIME_PROVIDER := $(BUILD)/bin/terraform-provider-time

# Only for `make flux-live`: the rest of the control plane, the programs that run on it, and the test.
CONTROL_PLANE := $(BUILD)/bin/kube-controller-manager $(BUILD)/bin/kube-scheduler
FLUX_CONTROLLERS := $(BUILD)/bin/source-controller $(BUILD)/bin/kustomize-controller
KWOK := $(BUILD)/bin/kwok
FLUX_LIVE := $(BUILD)/bin/flux-live

# Always select the whole workspace: a smaller selection has other features and rebuilds AWS' SDK. `--bin` limits what is built.
CARGO_BUILD := cargo build --locked --workspace
PROVIDER := --bin terraform-provider-inferadb

# Options of `flux inferadb` that also render the charts of Go modules.
RENDER := --vars flux/bootstrap.yaml --releases auto --chart-location '$(CHARTS)/{{.Chart}}-{{.Version}}'

# Tests that `cargo test` skips because they need Terraform, a sandbox or an API server.
ON_DEMAND := --test server_side --test network_access --test network_equality --test acceptance --test terraform_tree --test dev_environment --test interrupted_applies --test docker_lifecycle --test aws_lifecycle

# Without inlining (-l) and with fewer garbage collections, Go compiles in 60 % of the time. All programs use the same flags and the same
# versions of libraries (scripts/align-go-tools.sh), so that Go compiles each library once.
GO_COMPILER_FLAGS := -dwarf=false -l
CGO_ENABLED := 0
# Prints output only if the build fails.
GO_BUILD = GOGC=400 CGO_ENABLED=$(CGO_ENABLED) CGO_CFLAGS=-O0 $(CURDIR)/scripts/quietly.sh go build -trimpath -gcflags 'all=$(GO_COMPILER_FLAGS)' -ldflags '-s -w'

export TALOS_MACHINERY    := $(CURDIR)/$(BUILD)/machinery
export KUSTOMIZE_CLI      := $(CURDIR)/$(KUSTOMIZE)
export FLUX_ORACLE_CLI    := $(CURDIR)/$(FLUX_ORACLE)
export HELM_CLI           := $(CURDIR)/$(HELM)
export KUBE_APISERVER_CLI := $(CURDIR)/$(KUBE_APISERVER)
export KUBECTL_CLI        := $(CURDIR)/$(KUBECTL)
export ETCD_CLI           := $(CURDIR)/$(ETCD)
export KYVERNO_CLI        := $(CURDIR)/$(KYVERNO)
export CHARTS_DIR         := $(CURDIR)/$(CHARTS)
export NETWORK_ORACLE_CLI := $(CURDIR)/$(NETWORK_ORACLE)
export CRD_ORACLE_CLI     := $(CURDIR)/$(CRD_ORACLE)

.PHONY: help quickstart sandbox test bench bench-run fmt fmt-check build lint lint-rust lint-terraform lint-shell lint-words lint-dependencies unit test-aws test-docker test-kubernetes acceptance test-terraform flux flux-network flux-full flux-full-tests flux-diff dr-drill release sbom scan lint-workflows docs docs-check module-docs costs cilium cloud-schemas mirror tools tofu need-quickstart clean

help: ## List these commands
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | awk -F ':.*## ' '{ printf "  make %-15s %s\n", $$1, $$2 }'

quickstart: need-quickstart ## Create a cluster in a simulated cloud and destroy it again (KEEP=1 keeps it)
	@echo "Building the provider and the sandbox. The first build takes a few minutes, most of them for AWS' SDK."
	@$(CARGO_BUILD) $(PROVIDER) --bin quickstart
	@KEEP='$(KEEP)' target/debug/quickstart

sandbox: need-quickstart ## Run the simulated cloud until Ctrl-C, for your own Terraform
	@$(CARGO_BUILD) $(PROVIDER) --bin sandbox
	@target/debug/sandbox

test: ## Run all checks and tests, as CI does
	@scripts/test.sh

fmt: ## Format all sources
	cargo fmt --all
	@if command -v terraform >/dev/null; then terraform fmt -recursive examples terraform; else tofu fmt -recursive examples terraform; fi

fmt-check: ## Check the formatting of all sources
	cargo fmt --all --check
	@if command -v terraform >/dev/null; then terraform fmt -check -diff -recursive examples terraform; else $(TOFU) fmt -check -diff -recursive examples terraform; fi

build: ## Build all programs and tests
	$(CARGO_BUILD) --all-targets
	$(CARGO_BUILD) $(ON_DEMAND)

lint: lint-rust lint-terraform lint-shell lint-workflows lint-words lint-dependencies ## Run clippy, tflint, shellcheck, actionlint, Vale and cargo-deny

lint-rust:
	@echo "clippy cannot reuse an earlier build: the first run checks all dependencies and takes a few minutes."
	cargo clippy --locked --workspace --all-targets -- --deny warnings
	cargo clippy --locked --workspace $(ON_DEMAND) -- --deny warnings

lint-terraform: $(TFLINT)
	@cd terraform && $(CURDIR)/$(TFLINT) --recursive --config "$$PWD/.tflint.hcl" --minimum-failure-severity=notice

lint-shell:
	@if command -v shellcheck >/dev/null; then shellcheck -x scripts/*.sh flux/components/*/*.sh flux/components/*/script/*.sh flux/database/scripts/*.sh acceptance-tests/engine/*.sh acceptance-tests/tests/flux_tree/fake/* acceptance-tests/tests/flux_tree/fake-database/* .ci/run; \
	  else echo "skipped: shellcheck: it is not installed (Debian and Ubuntu: apt-get install shellcheck)"; fi

lint-workflows: $(ACTIONLINT)
	@$(ACTIONLINT)

# The terms are in .vale/InferaDB.
lint-words: $(VALE)
	@git ls-files -z -- '*.go' '*.md' '*.py' '*.rs' '*.sh' '*.tf' '*.tmpl' '*.yaml' ':!talos/patches/common/cilium.yaml' | xargs -0 $(VALE) --output line

lint-dependencies:
	@if cargo deny --version >/dev/null 2>&1; then cargo deny --locked check; \
	  else echo "skipped: cargo-deny: it is not installed (cargo install --locked cargo-deny)"; fi

unit: tools ## Run the unit tests (TEST=name selects some)
	cargo test --locked --workspace --no-fail-fast $(TEST)

test-aws: ## Run the AWS tests of the crate `clouds` in the sandbox (TEST=name selects some)
	@scripts/need.sh rust python
	$(CARGO_BUILD) --bin sandbox
	scripts/with-sandbox.sh cargo test --locked --workspace --no-fail-fast --test interrupted_applies --test aws_lifecycle $(TEST)

test-docker: tofu ## Run the Docker tests on a separate engine; needs root and dockerd (TEST=name selects some)
	@scripts/need.sh rust go
	$(CARGO_BUILD) $(PROVIDER) --bin container-nodes
	scripts/with-docker.sh cargo test --locked --workspace --no-fail-fast --test docker_lifecycle --test dev_environment $(TEST)

test-kubernetes: $(ETCD) $(KUBE_APISERVER) ## Run the drain tests against a real Kubernetes API server (TEST=name selects some)
	@scripts/need.sh rust
	REAL_API_SERVER=1 cargo test --locked --workspace --test drain -- $(TEST)

acceptance: tools ## Run the acceptance tests with Terraform and OpenTofu (TEST=name selects some)
	$(CARGO_BUILD) --bins
	@echo "Tests under \`kills\` stop Terraform or the provider at every call and take minutes each."
	scripts/with-docker.sh --or-without cargo test --locked --workspace --no-fail-fast --test acceptance -- --test-threads=6 $(TEST)

test-terraform: tools ## Test the modules and environments in terraform/ (TEST=name selects some)
	$(CARGO_BUILD) --bins
	cargo test --locked --workspace --no-fail-fast --test terraform_tree -- --test-threads=3 $(TEST)

flux: $(KUSTOMIZE) $(CHARTS) ## Build and validate all clusters in flux/
	@scripts/need.sh rust
	$(CARGO_BUILD) --bin flux-inferadb
	target/debug/flux-inferadb validate --kustomize $(KUSTOMIZE_CLI) --vars flux/bootstrap.yaml --waived \
	  $(addprefix --crd-location ,$(wildcard $(SCHEMAS)/crd-manifests)) --crd-location $(CHARTS)/gateway-helm-*/charts/crds/crds/generated \
	  --chart-location '$(CHARTS)/{{.Chart}}-{{.Version}}' --chart-location '$(SCHEMAS)/charts/{{.Chart}}-{{.Version}}'

flux-diff: $(KUSTOMIZE) $(HELM) $(CHARTS) ## Show what changed in each cluster since main (BASE=revision, OUTPUT=markdown)
	@scripts/need.sh rust
	@$(CARGO_BUILD) --quiet --bin flux-inferadb
	@target/debug/flux-inferadb diff $(RENDER) --output $(or $(OUTPUT),terminal) $(or $(BASE),main)

.PHONY: flux-policies
flux-policies: $(KYVERNO) $(KUSTOMIZE) $(HELM) $(CHARTS) $(ETCD) $(KUBE_APISERVER) ## Test the admission policies with Kyverno (TEST=name selects some)
	@scripts/need.sh rust go
	$(CARGO_BUILD) --bin flux-inferadb
	cd acceptance-tests/tools/kyverno && FLUX_INFERADB_CLI=$(CURDIR)/target/debug/flux-inferadb CGO_ENABLED=0 \
	  go test -trimpath -gcflags 'all=$(GO_COMPILER_FLAGS)' -ldflags '-s -w' -vet=off -count=1 -run '$(TEST)' .

flux-network: $(KUSTOMIZE) $(HELM) $(CHARTS) $(NETWORK_ORACLE) ## Evaluate network policies with Cilium's policy engine (TEST=name selects some)
	@scripts/need.sh rust
	cargo test --locked --workspace --no-fail-fast --test 'network_*' $(TEST)

flux-full: ## Validate flux/ against a temporary Kubernetes API server
	@scripts/flux-full.sh

flux-full-tests: $(KUSTOMIZE) $(CHARTS) $(ETCD) $(KUBECTL) $(KUBE_APISERVER)
	@scripts/need.sh rust
	cargo test --locked --workspace --no-fail-fast --test server_side -- --nocapture $(TEST)

.PHONY: flux-live flux-live-tools
flux-live: ## Let Flux reconcile dev-local and prod-nyc1 on simulated nodes (CLUSTERS=names selects others)
	@scripts/flux-live.sh $(CLUSTERS)

flux-live-tools: $(ETCD) $(KUBE_APISERVER) $(CONTROL_PLANE) $(KUSTOMIZE) $(HELM) $(CHARTS) $(FLUX_CONTROLLERS) $(KWOK) $(FLUX_LIVE)

bench: ## Measure the speed of the provider and the Flux plugin
	@# Build the Go programs with their usual optimizations, so that the comparison is fair.
	@$(MAKE) BUILD=$(BUILD)/bench GO_COMPILER_FLAGS= bench-run

bench-run: $(KUSTOMIZE) $(KUBECTL) $(FLATE) $(TIME_PROVIDER) $(MACHINERY)
	@scripts/need.sh rust python terraform-or-tofu
	@echo "Building in release mode. The first build takes half an hour, most of it for AWS' SDK."
	$(CARGO_BUILD) --release $(PROVIDER)
	PROVIDER_CLI=$(CURDIR)/target/release/terraform-provider-inferadb TIME_PROVIDER_CLI=$(CURDIR)/$(TIME_PROVIDER) \
	  cargo bench --locked --workspace --bench startup
	cargo bench --locked --workspace --bench configs
	INFERADB_PROVIDER=$(CURDIR)/target/release/terraform-provider-inferadb cargo bench --locked --workspace --bench upgrade
	FLATE_CLI=$(CURDIR)/$(FLATE) cargo bench --locked --workspace --bench fleet

dr-drill: $(HELM) ## Replicate staging to a temporary region on AWS, and compare the data (STEP=clean-up after a kill)
	@exports=$$(scripts/mirror.sh) && eval "$$exports" && PATH=$(CURDIR)/$(BUILD)/bin:$$PATH exec scripts/dr-drill.sh $(STEP)

release: ## Build and package the provider and the Flux plugin for this platform into .build/release
	@rm -rf $(BUILD)/programs
	@scripts/release.sh build
	@scripts/release.sh package

sbom: ## Write the dependencies of the provider and the plugin to .build/sbom.cdx.json
	@scripts/need.sh trivy
	@mkdir -p $(BUILD)
	trivy filesystem --quiet --format cyclonedx --output $(BUILD)/sbom.cdx.json Cargo.lock

scan: $(KUSTOMIZE) $(HELM) $(CHARTS) ## Scan the repository and the images in flux/ for vulnerabilities
	@scripts/need.sh rust trivy
	$(CARGO_BUILD) --bin flux-inferadb
	target/debug/flux-inferadb build $(RENDER) > $(BUILD)/objects.yaml
	scripts/scan.sh $(BUILD)/objects.yaml

docs: $(TFPLUGINDOCS) ## Generate the provider's pages in docs/
	@scripts/need.sh rust terraform
	$(CARGO_BUILD) $(PROVIDER)
	scripts/docs.sh write

docs-check: $(TFPLUGINDOCS) ## Check that the provider's pages are up to date
	@scripts/need.sh rust terraform
	$(CARGO_BUILD) $(PROVIDER)
	scripts/docs.sh check

module-docs: $(TERRAFORM_DOCS) ## Generate inputs and outputs in the READMEs of terraform/modules
	@cd terraform && for module in modules/*/; do $(CURDIR)/$(TERRAFORM_DOCS) -c .terraform-docs.yml "$$module"; done

costs: ## Generate the tables in docs/cost-estimation.md
	@scripts/need.sh rust terraform
	WRITE_COSTS=1 cargo test --locked --workspace --test terraform_tree -- costs::page

cilium: $(CILIUM) ## Generate talos/patches/common/cilium.yaml from Cilium's chart
	@cp $(CILIUM) talos/patches/common/cilium.yaml

cloud-schemas: ## Update the hashicorp/aws schemas that the module tests use
	@mkdir -p $(BUILD)/cloud-schemas && cp acceptance-tests/tools/cloud-schemas/package*.json $(BUILD)/cloud-schemas/
	@cd $(BUILD)/cloud-schemas && npm ci --silent --no-audit --no-fund --ignore-scripts --legacy-peer-deps
	@node acceptance-tests/tools/cloud-schemas/extract.mjs $(BUILD)/cloud-schemas/node_modules/@cdktf/provider-aws \
	  $$(cat acceptance-tests/tools/cloud-schemas/resources.txt) > acceptance-tests/tests/terraform_tree/aws.json

mirror: ## Build the provider into a local mirror for `terraform init`
	@scripts/mirror.sh

tools: $(TOFU) $(MACHINERY) $(TFPLUGINDOCS) $(TERRAFORM_DOCS) $(TFLINT) $(VALE) $(ACTIONLINT) $(KUSTOMIZE) $(FLUX_ORACLE) $(CRD_ORACLE) $(HELM) $(CILIUM) ## Build the Go programs that the tests use

tofu: $(TOFU) ## Build OpenTofu into .build/bin

$(TOFU): acceptance-tests/tools/tofu/go.mod acceptance-tests/tools/tofu/go.sum
	@scripts/need.sh go
	@echo "Building OpenTofu (a few minutes, once)"
	@cd acceptance-tests/tools/tofu && $(GO_BUILD) \
	  -ldflags '-s -w -X github.com/opentofu/opentofu/version.dev=no' \
	  -o $(CURDIR)/$(TOFU) github.com/opentofu/opentofu/cmd/tofu
	@touch $(TOFU)

# Programs of other projects, each pinned by the go.mod in its directory.
$(TFPLUGINDOCS): PACKAGE := github.com/hashicorp/terraform-plugin-docs/cmd/tfplugindocs
$(TERRAFORM_DOCS): PACKAGE := github.com/terraform-docs/terraform-docs
$(TFLINT): PACKAGE := github.com/terraform-linters/tflint
$(VALE): PACKAGE := github.com/vale-cli/vale/v3/cmd/vale
# Vale's parsers of source code are written in C.
$(VALE): CGO_ENABLED := 1
$(ACTIONLINT): PACKAGE := github.com/rhysd/actionlint/cmd/actionlint
$(VERSITYGW): PACKAGE := github.com/versity/versitygw/cmd/versitygw
$(KUSTOMIZE): PACKAGE := sigs.k8s.io/kustomize/kustomize/v5
$(TFPLUGINDOCS) $(TERRAFORM_DOCS) $(TFLINT) $(KUSTOMIZE) $(VALE) $(ACTIONLINT) $(VERSITYGW): $(BUILD)/bin/%: acceptance-tests/tools/%/go.mod acceptance-tests/tools/%/go.sum
	@scripts/need.sh go
	@cd $(<D) && $(GO_BUILD) -o $(CURDIR)/$@ $(PACKAGE)
	@touch $@

# Programs of our own.
$(FLUX_ORACLE): $(wildcard acceptance-tests/tools/flux-oracle/*)
$(CRD_ORACLE): $(wildcard acceptance-tests/tools/crd-oracle/*)
$(NETWORK_ORACLE): $(wildcard acceptance-tests/tools/network-oracle/*)
$(FLUX_ORACLE) $(CRD_ORACLE) $(NETWORK_ORACLE):
	@scripts/need.sh go
	@cd acceptance-tests/tools/$(@F) && $(GO_BUILD) -o $(CURDIR)/$@ .
	@touch $@

$(MACHINERY): $(BUILD)/machinery/%: acceptance-tests/tools/machinery/%.mod acceptance-tests/tools/machinery/main.go
	@scripts/need.sh go
	@cd $(<D) && $(GO_BUILD) -modfile=$*.mod -o $(CURDIR)/$@ .
	@touch $@

$(KYVERNO): acceptance-tests/tools/kyverno/go.mod acceptance-tests/tools/kyverno/go.sum
	@scripts/need.sh go
	@echo "Building Kyverno's CLI (a few minutes, once)"
	@cd $(<D) && $(GO_BUILD) -o $(CURDIR)/$@ github.com/kyverno/kyverno/cmd/cli/kubectl-kyverno
	@touch $@

# flate needs a newer Go than the other tools.
$(FLATE): acceptance-tests/tools/flate/go.mod acceptance-tests/tools/flate/go.sum
	@scripts/need.sh go
	@echo "Building flate (a few minutes, once)"
	@cd $(<D) && GOTOOLCHAIN=go1.27.0 $(GO_BUILD) -o $(CURDIR)/$@ github.com/home-operations/flate/cmd/flate
	@touch $@

$(TIME_PROVIDER): acceptance-tests/tools/provider-time/go.mod acceptance-tests/tools/provider-time/go.sum
	@scripts/need.sh go
	@cd $(<D) && $(GO_BUILD) -o $(CURDIR)/$@ github.com/hashicorp/terraform-provider-time
	@touch $@

# helm reports the version that the linker sets.
$(HELM): acceptance-tests/tools/helm/go.mod acceptance-tests/tools/helm/go.sum
	@scripts/need.sh go
	@cd $(<D) && version=$$(go list -m -f '{{.Version}}' helm.sh/helm/v4) && $(GO_BUILD) \
	  -ldflags "-s -w -X helm.sh/helm/v4/internal/version.version=$$version" -o $(CURDIR)/$@ helm.sh/helm/v4/cmd/helm
	@touch $@

$(KUBE_APISERVER) $(KUBECTL) $(CONTROL_PLANE): acceptance-tests/tools/kubernetes/go.mod acceptance-tests/tools/kubernetes/go.sum
	@scripts/need.sh go
	@echo "Building $(@F) (a few minutes, once)"
	@cd $(<D) && version=$$(go list -m -f '{{.Version}}' k8s.io/kubernetes) && minor=$${version#v*.} && \
	  $(GO_BUILD) -ldflags "-s -w -X k8s.io/component-base/version.gitVersion=$$version \
	    -X k8s.io/component-base/version.gitMajor=1 -X k8s.io/component-base/version.gitMinor=$${minor%%.*}" \
	  -o $(CURDIR)/$@ k8s.io/kubernetes/cmd/$(@F)
	@touch $@

$(ETCD): acceptance-tests/tools/kubernetes/go.mod acceptance-tests/tools/kubernetes/go.sum
	@scripts/need.sh go
	@cd $(<D) && $(GO_BUILD) -o $(CURDIR)/$@ go.etcd.io/etcd/server/v3
	@touch $@

$(FLUX_CONTROLLERS): PACKAGE = github.com/fluxcd/$(@F)
$(KWOK): PACKAGE := sigs.k8s.io/kwok/cmd/kwok
$(FLUX_CONTROLLERS) $(KWOK): acceptance-tests/tools/flux-live/go.mod acceptance-tests/tools/flux-live/go.sum
	@scripts/need.sh go
	@echo "Building $(@F) (a few minutes, once)"
	@cd $(<D) && $(GO_BUILD) -o $(CURDIR)/$@ $(PACKAGE)
	@touch $@

$(FLUX_LIVE): $(wildcard acceptance-tests/tools/flux-live/*)
	@scripts/need.sh go
	@cd $(<D) && $(subst go build,go test -c -vet=off,$(GO_BUILD)) -o $(CURDIR)/$@ .
	@touch $@

$(CILIUM): $(HELM) scripts/cilium-patch.sh $(wildcard acceptance-tests/tools/charts/*) talos/cilium-values.yaml versions.yaml
	@scripts/cilium-patch.sh $(HELM) > $@.new
	@mv $@.new $@

$(CHARTS): scripts/charts.sh $(wildcard acceptance-tests/tools/charts/*)
	@scripts/need.sh go
	@scripts/charts.sh $@.new
	@rm -rf $@ && mv $@.new $@

need-quickstart:
	@scripts/need.sh rust python terraform-or-tofu

clean: ## Delete build results and downloads in this directory
	rm -rf target $(BUILD)
