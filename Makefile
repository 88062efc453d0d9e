# Needs Go, git and make. Targets install the other programs they use into .cache.
# `make help` lists the targets; docs/contributing/testing.md explains them.

SHELL := bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help

GO ?= go
# sqlc runs for a second, so it is built for compile speed:
# without cgo, and optimised only where it runs its WebAssembly parser.
SQLC = CGO_ENABLED=0 GOGC=400 $(GO) run -modfile=tools.mod -gcflags='all=-N -l -dwarf=false' -gcflags=std=-dwarf=false \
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
# $(call packages,TAG) lists the packages of PKG that have tests with that build tag.
packages = $(patsubst $(CURDIR)%,.%,$(shell $(GO) list -e -find -tags '$(1)' \
	-f '{{if or .TestGoFiles .XTestGoFiles}}{{.Dir}}{{end}}' $(PKG)))
# $(call containing,REGEXP) lists the directories in which a Go file has a matching line.
containing = $(patsubst %/,%,$(dir $(addprefix ./,$(shell git grep -lE --untracked '$(1)' -- '*.go'))))

FAST = $(call packages,)
INTEGRATION = $(filter $(call containing,^//go:build .*e2e),$(call packages,e2e))
# The race detector takes the packages that start goroutines. The demo spends its time in other processes.
GOROUTINE := (^|[[:space:]])go (func|[a-z]\w*[.(])|\.(Go|AfterFunc)[(]|/drivers/parallel"
CONCURRENT = $(filter-out ./app/demo,$(filter $(call containing,$(GOROUTINE)),$(FAST)))
DRIVER := ./engine/drivers/terraform
HISTORIES_PKG := ./app/internal/e2e/histories
MUTANTS := ./app/internal/dev/mutants
SCENARIOS := ./app/internal/e2e/scenarios
STAGES := ./app/internal/e2e/stages

# SQLite's translated C keeps its data outside Go's heap, where the detector sees nothing,
# and runs four times slower if instrumented. Its Go driver stays instrumented.
UNINSTRUMENTED := -race=false -d=checkptr=0
RACE_FLAGS := -race '-gcflags=modernc.org/sqlite/lib=$(UNINSTRUMENTED)' '-gcflags=modernc.org/libc/...=$(UNINSTRUMENTED)'

ifeq ($(CI),true)
NO_SKIPS := --post-run-command 'bash -c "((TESTS_SKIPPED == 0)) || { echo In CI, a skipped test is a failure.; false; }"'
UNCACHED := -count=1
endif
# $(call gotest,FLAGS,PACKAGES,ENVIRONMENT) runs go test, unless there is no package.
# Compilers and tests are short-lived, so garbage collection mostly wastes time.
# One more package than there are cores uses the time that tests spend waiting.
# chant lowers Terraform's priority, so other tests would starve it. From nice 18, it can fall by only one step.
gotest = $(if $(strip $(2)),TEST_CHANT=$(CURDIR)/bin/chant GOGC=400 $(3) \
	nice -n 18 $(GO) tool -modfile=tools.mod gotestsum --format-hide-empty-pkg $(NO_SKIPS) -- \
	-vet=off -timeout=30m -p=$(shell echo $$(($$(nproc) + 1))) $(UNCACHED) $(1) $(2))
E2E := -count=1 -tags e2e
SOAK := -count=1 -tags soak -timeout=6h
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
quick: format lint verify test ## Check a change before you submit it

.PHONY: test
test: build ## Test the rules, the adapters and one journey (PKG=./sql/... selects packages, RACE=1 adds the race detector)
	$(INSTALL) $(TEST_PROGRAMS)
ifeq ($(RACE),1)
	@$(call gotest,$(RACE_FLAGS),$(CONCURRENT),CGO_ENABLED=1)
	@$(call gotest,,$(filter-out $(CONCURRENT),$(FAST)))
else
	@$(call gotest,,$(FAST))
endif

.PHONY: conformance
conformance: ## Run every conformance case on every forge, and print their table
	$(INSTALL) planner
	cd app/internal/e2e/conformance && $(GO) test $(SOAK)

e2e soak-matrix soak-random: $(if $(shell command -v npm),$(EXAMPLES) $(GITHUB_API))

.PHONY: e2e
e2e: build ## Run the integration tests of CI
	$(INSTALL) $(E2E_PROGRAMS)
ifeq ($(RACE),1)
	@$(call gotest,$(E2E) -skip ^TestRaced,$(INTEGRATION))
	@$(call gotest,$(E2E) $(RACE_FLAGS) -run ^TestRaced,$(filter $(SCENARIOS),$(INTEGRATION)),CGO_ENABLED=1)
else
	@$(call gotest,$(E2E),$(INTEGRATION))
endif

.PHONY: histories soak soak-matrix soak-random soak-fuzz soak-mutants
histories soak-matrix soak-random soak-mutants: export RAPID_SEED := $(NEW_SEED)

histories: export HISTORIES ?= 60
histories: build ## After a change to approvals or the executor: scenarios on every host, and random histories
	$(INSTALL) planner
	@echo "SEED=$$RAPID_SEED"
	@$(call gotest,$(SOAK),$(HISTORIES_PKG) $(SCENARIOS) $(STAGES) ./engine/cover ./engine/gate)

soak: soak-matrix soak-random soak-fuzz soak-mutants ## Run the four parts below (SEED=N repeats a random run)

soak-matrix: build ## Run all integration tests, on every host, forge and planner
	$(INSTALL) $(E2E_PROGRAMS) terraform-newest
	@echo "SEED=$$RAPID_SEED"
	@$(call gotest,$(SOAK),$(filter-out $(HISTORIES_PKG) $(MUTANTS),$(INTEGRATION)),RAPID_CHECKS=1000)
	@$(call gotest,$(E2E) -timeout=6h $(RACE_FLAGS),$(filter ./app ./app/cli $(SCENARIOS) $(STAGES),$(INTEGRATION)),CGO_ENABLED=1)
	@$(call gotest,$(SOAK),$(filter $(DRIVER),$(INTEGRATION)),TEST_PLANNER=tofu)
	@$(call gotest,$(SOAK),$(filter $(DRIVER),$(INTEGRATION)),TEST_PLANNER=$(TEST_TOOLS)/env/terraform-newest/bin/terraform)

soak-random: build ## Run the random tests for longer, with a new seed
	$(INSTALL) $(E2E_PROGRAMS)
	@echo "SEED=$$RAPID_SEED"
	@$(call gotest,$(SOAK),$(filter-out $(filter-out $(HISTORIES_PKG),$(INTEGRATION)),$(call packages,soak)),RAPID_CHECKS=1000)

soak-fuzz: ## Run each fuzz target (FUZZTIME=100000x sets the number of inputs)
	.ci/fuzz $(call packages,e2e)

soak-mutants: build ## Check that removing a guard fails a test
	$(INSTALL) $(E2E_PROGRAMS)
	@$(call gotest,$(SOAK),$(MUTANTS))

.PHONY: format
format: ## Fail on files gofmt would change
	@unformatted=$$(git ls-files -co --exclude-standard '*.go' | xargs gofmt -l); \
	if [ -n "$$unformatted" ]; then printf 'run gofmt -w on:\n%s\n' "$$unformatted"; exit 1; fi

.PHONY: vet
vet: ## go vet alone; lint includes it
	$(GO) vet -tags soak ./...

.PHONY: lint
lint: ## golangci-lint with every linter but those .golangci.yml gives a reason for
	$(LINT) run --allow-parallel-runners $(PKG)
	$(GO) vet ./sql/db # golangci-lint vets everything but this generated package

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
