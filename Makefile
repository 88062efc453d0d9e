# Needs Go, git and make. Targets install the other programs they use into .cache.
# `make help` lists the targets; docs/contributing/testing.md explains them.

SHELL := bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help

GO ?= go
# sqlc runs for a second, so it is built for compile speed:
# without cgo, and optimised only where it runs its WebAssembly parser.
SQLC = CGO_ENABLED=0 GOGC=400 $(GO) run -modfile=tools.mod -gcflags='all=-N -l -dwarf=false' -gcflags=std= \
	-gcflags=github.com/tetratelabs/...= github.com/sqlc-dev/sqlc/cmd/sqlc
# The linter's cached findings hold absolute paths, which match no exclusion in another directory.
# Its cache is named after the checkout's path, so a moved or copied checkout starts a new one.
LINT = GOLANGCI_LINT_CACHE=$(CURDIR)/.cache/lint$(CURDIR) GOGC=200 $(GO) tool -modfile=tools.mod golangci-lint

export TEST_TOOLS ?= $(CURDIR)/.cache/tools
export PATH := $(PATH):$(TEST_TOOLS)/bin
INSTALL = @GO=$(GO) .tools/install
TEST_PROGRAMS := planner bwrap postgresql git-lfs ssh-keygen
E2E_PROGRAMS := $(TEST_PROGRAMS) tofu terraform-1.15 terragrunt gitea moto providers etcd kube-apiserver kubectl act actionlint rsync gitlab-ci-local helm zsh fish conftest goreleaser syft

PKG ?= ./...
# Compilers and test processes are short-lived, so garbage collection mostly wastes time.
SUITE = TEST_CHANT=$(CURDIR)/bin/chant GOGC=400 .cache/testrun
export RAPID_SEED := $(or $(SEED),1)
NEW_SEED := $(or $(SEED),$(shell date +%s))
# Terraform would otherwise ask its vendor for a newer version.
export CHECKPOINT_DISABLE := 1

# The example payloads that the decoders are tested with; those of Go modules are
# read from the module cache.
EXAMPLES := .tools/webhook-examples/node_modules
# GitHub's API document, and what holds the fake's answers to it.
GITHUB_API := .tools/github-api/node_modules

.PHONY: help
help: ## List the targets
	@awk -F ':.*## ' '/^[a-z][a-z0-9-]*:.*## / { printf "  %-14s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

# No compiler flags, so that the tests reuse the compiled packages.
.PHONY: build
build: ## Build the program into bin/chant
	$(GO) build -ldflags '-s -w' -o bin/chant ./cmd/chant

.PHONY: runner
runner: build
	$(GO) build -o .cache/testrun ./app/internal/dev/testrun

PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64

.PHONY: dist
dist: ## Build the archives, SBOMs, chart and checksums of a release into dist (VERSION=v1.2.3, PLATFORMS=linux/amd64)
	$(INSTALL) goreleaser syft helm
	rm -rf dist
	.ci/dist dist $(PLATFORMS)

.PHONY: demo
demo: build ## Run a pull request from plan to apply on this machine (ARGS=--verbose prints every note, --keep leaves the pages up)
	$(INSTALL) planner
	bin/chant demo $(ARGS)

.PHONY: demo-composed
demo-composed: build ## Run the demo of dependent roots: a group, a round, a wave gate and a resumed failure
	$(INSTALL) planner
	bin/chant demo --composed $(ARGS)

.PHONY: tools
tools: ## Install every test program that is missing into .cache/tools
	$(INSTALL) $(E2E_PROGRAMS)

.PHONY: quick
quick: format lint verify test smoke ## Check a change before you submit it, and print the e2e commands that it calls for (BASE=commit)
	@.cache/testrun changes $(BASE)

.PHONY: test
test: runner ## Test the rules, the adapters and one journey (PKG=./sql/... selects packages, RACE=1 adds the race detector)
	$(INSTALL) $(TEST_PROGRAMS)
	$(SUITE) test $(PKG)

.PHONY: smoke
smoke: runner ## Run a short list of integration tests, and the tests of messages and help
	$(INSTALL) $(TEST_PROGRAMS)
	$(SUITE) smoke $(PKG)

.PHONY: conformance
conformance: ## Run every conformance case on every forge, and print their table
	$(INSTALL) planner
	cd app/internal/e2e/conformance && TEST_SOAK=1 $(GO) test -count=1 -timeout 30m

.PHONY: e2e e2e-moved
e2e: ## Run the integration tests of CI
e2e-moved: ## Run the integration tests that moved from CI to soak-matrix, each once
e2e e2e-moved soak soak-matrix: $(if $(shell command -v npm),$(EXAMPLES) $(GITHUB_API))
e2e e2e-moved: runner
	$(INSTALL) $(E2E_PROGRAMS)
	$(SUITE) $@ $(PKG)

.PHONY: histories soak soak-matrix soak-random soak-fuzz soak-mutants
histories: ## After a change to approvals or the executor: scenarios on every host, and random histories
soak: ## Run the four parts below (SEED=N repeats a random run)
soak-matrix: ## Run the moved integration tests, and repeat others on every host, forge and planner
soak-random: ## Run the random tests for longer, with a new seed
soak-fuzz: ## Run each fuzz target (FUZZTIME=100000x sets the number of inputs)
soak-mutants: ## Check that removing a guard fails a test
histories: export HISTORIES ?= 60
histories soak soak-matrix soak-random soak-fuzz soak-mutants: runner
	$(INSTALL) $(if $(filter histories,$@),planner,$(E2E_PROGRAMS)) $(if $(filter soak soak-matrix,$@),terraform-newest)
	RAPID_SEED=$(NEW_SEED) $(SUITE) $@ $(PKG)

.PHONY: check
check: format lint race ## Format, lint and race tests

.PHONY: format
format: ## Fail on files gofmt would change
	@unformatted=$$(git ls-files -co --exclude-standard '*.go' | xargs gofmt -l); \
	if [ -n "$$unformatted" ]; then printf 'run gofmt -w on:\n%s\n' "$$unformatted"; exit 1; fi

.PHONY: vet
vet: ## go vet alone; lint includes it
	$(GO) vet -tags e2e,soak ./...

.PHONY: lint
lint: ## golangci-lint with every linter but those .golangci.yml gives a reason for
	$(LINT) run --allow-parallel-runners $(PKG)
	$(GO) vet ./sql/db # golangci-lint vets everything but this generated package

.PHONY: race
race: runner ## Test the packages that start goroutines under the race detector
	$(INSTALL) $(TEST_PROGRAMS)
	@if [ "$${CI-}" != true ] && ! command -v $$($(GO) env CC) >/dev/null; then \
		echo "race tests left out: the race detector needs a C compiler ($$($(GO) env CC)), none is on PATH"; \
	else $(SUITE) race $(PKG); fi

.PHONY: verify
verify: ## Check the workflows, that generated files are current, and that the Go library is compatible with its releases
	$(INSTALL) helm actionlint
	actionlint .github/workflows/*.yml
	$(SQLC) diff -f sql/sqlc.yaml
	$(GO) mod tidy -diff
	.ci/goldens
	.ci/chart
	.ci/apidiff

.PHONY: generate
generate: ## Write sql/db anew from sql/queries
	$(SQLC) generate -f sql/sqlc.yaml

.PHONY: goldens
goldens: ## Write the golden files anew; look at the diff before you commit it
	$(INSTALL) helm
	.ci/goldens -update
	.ci/chart -update

.PHONY: bench
bench: build ## Measure every promised number beside its floor (ARGS='-short digest'); needs a quiet machine
	$(INSTALL) planner bwrap postgresql moto providers terragrunt conftest
	$(GO) run ./app/internal/dev/bench -chant bin/chant $(ARGS)

.PHONY: microbench
microbench: ## Run the packages' own benchmarks
	$(GO) test -run xxx -bench . -benchmem ./engine/... ./sql/...

.PHONY: clean
clean: ## Remove what build made; .cache stays
	rm -rf bin dist

$(EXAMPLES): .tools/webhook-examples/package-lock.json
$(GITHUB_API): .tools/github-api/package-lock.json
$(EXAMPLES) $(GITHUB_API):
	npm ci --prefix $(@D) --ignore-scripts
	touch $@
