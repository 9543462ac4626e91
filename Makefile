# wamp-operator: a Kubernetes operator that makes a set of WAMP router pods act as one dealer.
# `make demo` shows it, `make test` checks it; `make help-all` lists the rest.

SHELL := /bin/bash
.DEFAULT_GOAL := help

# The same flags everywhere, so that one build of the dependencies serves tests, programs and other clones.
# Programs and tests are linked without debug information, so none is compiled. Kubernetes' generated types and clients are
# the largest part of a first build, and are on no hot path, so they are compiled without inlining. make release sets its own flags.
BUILD_FLAGS := -trimpath -gcflags=all=-dwarf=false $(foreach module,api client-go,'-gcflags=k8s.io/$(module)/...=-dwarf=false -l')
# The module in test/ is a workspace, in which Go refuses -mod=mod.
USER_GOFLAGS := $(filter-out -mod=mod,$(subst $(BUILD_FLAGS),,$(shell go env GOFLAGS)))
GOFLAGS := $(strip $(BUILD_FLAGS) $(USER_GOFLAGS))
CGO_ENABLED := 0
export GOFLAGS CGO_ENABLED

# Compiler and tests trade memory for processor time. Benchmarks and the programs of the demonstration do not.
LESS_GC := GOGC=400

# make lint runs vet.
GO_TEST := go test -vet=off -timeout 20m
# By default, a program with the race detector sleeps for a second before it exits.
GO_TEST_RACE := CGO_ENABLED=1 GORACE="atexit_sleep_ms=100 $$GORACE" $(LESS_GC) $(GO_TEST) -race

# These files work with the make 3.81 and the bash 3.2 of macOS.
ifeq ($(shell uname),Darwin)
SHA256 := shasum -a 256
# The default is too long for the paths of Unix sockets.
export TMPDIR := /private/tmp
else
SHA256 := sha256sum
endif

VERSION ?= v$(CHART_TAG)
LDFLAGS = -s -w -X main.version=$(VERSION)

# These choose tests; see test/README.md. LEVEL is short, gate or long: by default short for make test, and otherwise gate.
LEVEL ?=
# A pattern for -run, some packages such as ./router/internal/dealer, and further flags for go test.
RUN ?=
PKG ?=
TESTFLAGS ?=
# The first seed of generated tests, and how many each plays. By default, the test chooses that number by the level.
FIRST ?= 1
SEEDS ?=
$(if $(filter-out short gate long,$(LEVEL)),$(error LEVEL is "$(LEVEL)"; the levels are short, gate and long))
export TEST_SEED = $(FIRST)
export TEST_SEEDS = $(SEEDS)
export RAPID_SEED = $(FIRST)

DEFAULT_LEVEL := gate
level = $(or $(LEVEL),$(DEFAULT_LEVEL))
# at returns $(2) if the level is among $(1), and otherwise $(3).
at = $(if $(filter $(1),$(level)),$(2),$(3))

# LEVEL_ENV goes before go test, and CHOICE after its packages.
# Under -short, rapid plays a fifth of its cases and half of its steps, so these are raised to give its defaults.
LEVEL_ENV = TEST_LEVEL=$(level) $(call at,short,RAPID_CHECKS=500 RAPID_STEPS=60) $(call at,long,RAPID_CHECKS=5000)
CHOICE = $(call at,short,-short) $(if $(value RUN),-run '$(value RUN)') $(TESTFLAGS)

CONFORMANCE := ./router/internal/testing/conformance
SIMULATION := ./router/internal/cluster/simulation
ELECTION := ./router/internal/failover/election
TENURE := ./router/internal/failover/tenure
ORACLE := ./router/internal/testing/oracle
GROWTH := ./router/internal/testing/growth

# packages returns the packages of this module that match some patterns, as relative paths.
packages = $(shell go list $(1) | sed "s|^$$(go list -m)|.|")

# Paths that the user chooses: the checkout, the cache, and variables such as DIST.
#
# These paths can contain spaces, at which make and the shell split words. So they are never part of a target's name, and reach
# the shell only through the functions here. ROOT, CACHE and the variables that begin with them are quoted already.

# quote quotes $(1), so that the shell reads it as one word.
quote = '$(subst ','\'',$(1))'

# expand_home replaces a leading ~/, which not every shell expands in an argument of make.
expand_home = $(if $(filter ~/%,$(firstword $(1))),$(subst ^~/,$(HOME)/,^$(1)),$(1))

# absolute is abspath for one path that may have spaces.
absolute = $(if $(filter-out /% ~/%,$(firstword $(1))),$(CURDIR)/)$(call expand_home,$(1))

# unless_equal returns the text $(1), or nothing if that equals $(2).
unless_equal = $(if $(subst ^$(2)^,,^$(1)^),$(1))

# path_in returns the quoted path in the variable named $(1). If that is empty, make stops before the recipe's first command.
path_in = $(call quote,$(call expand_home,$(or $($(1)),$(error $(1) is empty: set it to a path))))

USER_CACHE := $(or $(XDG_CACHE_HOME),$(if $(HOME),$(HOME)/.cache))
override WAMP_CACHE := $(call absolute,$(or $(WAMP_CACHE),$(if $(USER_CACHE),$(USER_CACHE)/wamp-operator)))
export WAMP_CACHE

ROOT := $(call quote,$(CURDIR))
CACHE = $(call path_in,WAMP_CACHE)

include hack/hack.mk
include test/test.mk
include clients/clients.mk

##@ Build and check

HELP = awk -v first='demo dev build test lint generate-all e2e deploy' -f hack/help.awk

.PHONY: help help-all
help: ## List the targets for daily use
	@$(HELP) $(MAKEFILE_LIST)

help-all: ## List all targets; test/README.md explains those of the tests
	@$(HELP) -v all=1 $(MAKEFILE_LIST)

.PHONY: build
build: ## Build the operator, the router, kubectl-wamp and wamp into bin/
	@mkdir -p bin
	go build -ldflags '$(LDFLAGS)' -o bin/ ./cmd/...

.PHONY: go-env
go-env: ## Print the export line with which your own go commands share make's build cache
	@echo "export GOFLAGS=\"$$GOFLAGS\" CGO_ENABLED=$$CGO_ENABLED"

.PHONY: dev
dev: ## Run three replicas on this machine, without Kubernetes (ports 8080, 8090, 8100)
	@mkdir -p bin
	@go build -ldflags '$(LDFLAGS)' -o bin/ ./cmd/wamp-router
	@bin/wamp-router dev

##@ Tests

# The slowest packages start first.
# The tests of growth need the build of make test-growth.
SLOWEST := $(SIMULATION) ./router/internal/cluster $(CONFORMANCE)/... ./cmd/wamp-router ./router/... ./controllers/envtest
TESTED_PACKAGES = $(filter-out $(GROWTH),$(call packages,$(or $(PKG),$(SLOWEST) ./...)))
# The tests in these directories get an API server, kubectl and Helm.
NEED_KUBERNETES := ./charts/% ./controllers/envtest ./hack/release
# These import Kubernetes' clients. They share one go command, since two at the same time would both compile those clients.
IMPORT_KUBERNETES := $(NEED_KUBERNETES) ./controllers% ./cmd/kubectl-wamp% ./cmd/wamp-operator ./internal/testing/apiserver

# report is go test with a line for each package as it ends. It keeps the results for the summary of make test.
RESULTS := bin/test-results
report = $(LEVEL_ENV) $(LESS_GC) $(GOTESTSUM) --format pkgname --format-hide-empty-pkg --hide-summary skipped --jsonfile $(ROOT)/$(RESULTS)/$@.json -- -vet=off -timeout 20m
# Long tests need the machine for themselves, and so do those of the operator within their package.
LONG_FLAGS = $(call at,long,-p 1 -count=1 -timeout 90m)
# Go's test cache does not see the files that kubectl and make read for the slow tests of the chart.
KUBERNETES_FLAGS = $(call at,gate,-count=1) $(call at,long,-parallel 1)
# internal/terminal tests its quoting in real shells.
INSTALL_SHELLS = $(call at,gate long,{ command -v zsh && command -v fish; } >/dev/null || hack/apt-install zsh fish)

.PHONY: test test-packages test-api-server test-interfaces
test test-packages test-api-server: DEFAULT_LEVEL := short

# The gate leaves out test-interfaces, because it runs the whole suites released and docs.
TEST_PARTS = test-packages test-api-server $(if $(WITHOUT_INTERFACES),,test-interfaces)

ifeq ($(PKG),)
# kube-tool is built first. Otherwise test-interfaces would start before test-api-server, and would compile the same packages
# as test-packages at the same time.
test: tool/gotestsum kube-tool ## Run the tests beside the code, and check the manual and the released interfaces; needs only Go (LEVEL=short PKG= RUN= FIRST= SEEDS=)
	@$(INSTALL_SHELLS)
	@rm -rf $(RESULTS)
	@$(MAKE) --no-print-directory --keep-going --assume-old=tool/gotestsum --assume-old=kube-tool -j $(call at,long,1,2) $(TEST_PARTS); status=$$?; \
		printf '\nSummary of make test:\n'; \
		go run ./hack/tests summary -variables 'LEVEL=$(level)$(if $(filter-out 1,$(FIRST)), FIRST=$(FIRST))$(SEEDS:%= SEEDS=%)' $(RESULTS)/*.json; \
		[ $$status = 0 ] && echo PASS || { echo FAIL; exit 1; }
else
with_kubernetes = $(if $(filter $(NEED_KUBERNETES),$(TESTED_PACKAGES)),$(1))
test: $(if $(filter test,$(MAKECMDGOALS)),$(call with_kubernetes,kube-tool))
	@$(call with_kubernetes,$(WITH_KUBERNETES)) $(LEVEL_ENV) $(LESS_GC) $(GO_TEST) $(LONG_FLAGS) $(call with_kubernetes,$(KUBERNETES_FLAGS)) $(PKG) $(CHOICE)
endif

.PHONY: test-quick
test-quick: ## Test calls and failover on whole routers, for a first verdict; downloads only Go modules
	@$(LESS_GC) $(GO_TEST) -short $(CONFORMANCE)/calls $(CONFORMANCE)/failover

# The parts of make test. Most tests wait, so more packages run at once than a small machine has cores.
test-packages: tool/gotestsum
	@$(report) -p 3 $(LONG_FLAGS) $(filter-out $(IMPORT_KUBERNETES),$(TESTED_PACKAGES)) $(CHOICE)

test-api-server: tool/gotestsum kube-tool
	@$(WITH_KUBERNETES) $(report) -p 2 $(LONG_FLAGS) $(KUBERNETES_FLAGS) $(filter $(IMPORT_KUBERNETES),$(TESTED_PACKAGES)) $(CHOICE)

# At higher levels these suites need more than Go, and are left to their own targets.
test-interfaces: level := short
test-interfaces: tool/gotestsum
	@cd test && $(report) -count=1 ./released/... ./docs/... $(CHOICE)

##@ Build and check

.PHONY: lint
lint: check-generated tool/golangci-lint ## Run the linters, and check that generated files are up to date
	$(GOLANGCI_LINT) run ./...
	cd test && $(GOLANGCI_LINT) run --config ../.golangci.yml ./...
	@cd test && GOWORK=off go list -deps -test ./... >/dev/null # the workspace would hide an outdated test/go.mod

.PHONY: vulncheck
vulncheck: ## Check the programs and this version of Go for known vulnerabilities (asks vuln.go.dev)
	go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./cmd/...

.PHONY: clean
clean: ## Remove what was built here (caches stay: rm -r ~/.cache/wamp-operator removes those)
	rm -rf bin
