# wamp-operator: a Kubernetes operator that makes a set of WAMP router pods act as one dealer.
# `make demo` shows it, `make test` checks it; `make help` lists the rest.

SHELL := /bin/bash
.DEFAULT_GOAL := help

# The same flags everywhere, so that one build of the dependencies serves tests, programs and other clones.
# Programs and tests are linked without debug information, so none is compiled. Kubernetes' generated types and clients are
# the largest part of a first build, and are on no hot path, so they are compiled without inlining. make release sets its own flags.
BUILD_FLAGS := -trimpath -gcflags=all=-dwarf=false $(foreach module,api client-go,'-gcflags=k8s.io/$(module)/...=-dwarf=false -l')
USER_GOFLAGS := $(subst $(BUILD_FLAGS),,$(shell go env GOFLAGS))
GOFLAGS := $(strip $(BUILD_FLAGS) $(USER_GOFLAGS))
CGO_ENABLED := 0
export GOFLAGS CGO_ENABLED

# Compiler and tests trade memory for processor time. Benchmarks and the programs of the demonstration do not.
LESS_GC := GOGC=400

# make lint runs vet.
GO_TEST := go test -vet=off -timeout 20m
GO_TEST_RACE := CGO_ENABLED=1 $(LESS_GC) $(GO_TEST) -race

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

# Tests that generate their input start from this seed. make nightly takes a new one each day.
TEST_SEED ?= 1
export TEST_SEED
export RAPID_SEED = $(TEST_SEED)

CONFORMANCE := ./router/internal/testing/conformance
SIMULATION := ./router/cluster/internal/simulation
ELECTION := ./router/cluster/internal/election
TENURE := $(ELECTION)/tenure
ORACLE := ./router/internal/testing/oracle

# packages returns the packages of this module that match some patterns, as relative paths.
packages = $(shell go list $(1) | sed "s|^$$(go list -m)|.|")

# packages_that_mention returns the packages of this module with a test file that matches a regular expression.
packages_that_mention = $(sort $(patsubst %/,./%,$(dir $(shell grep -rlE '$(1)' --include '*_test.go' api charts cmd controllers internal router))))

include hack/tools/tools.mk
include hack/operator.mk
include hack/kube/kube.mk
-include test/test.mk
include clients/clients.mk
include hack/nightly.mk
include test/bench/bench.mk
include test/day/day.mk
include examples/shop/shop.mk

##@ Build and check

.PHONY: help
help: ## List the targets
	@awk -v first='demo dev build test lint generate-all e2e deploy' -f hack/help.awk $(MAKEFILE_LIST)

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

# The slowest packages start first. The operator's come last: in a first run, test-api-server has compiled their imports by then.
SLOWEST := $(SIMULATION) ./router/cluster $(CONFORMANCE)/... ./router/...
API_SERVER_PACKAGES = $(call packages_that_mention,KUBEBUILDER_ASSETS|"HELM")
OTHER_PACKAGES = $(filter-out $(API_SERVER_PACKAGES),$(call packages,$(SLOWEST) ./...))

# The slowest tests are left to make test-slow: installations of the chart, long histories of the operator, floods and storms.
SLOW_TESTS := Lifecycle UpgradeWithoutNamespace MakeInstallUndeployAndUninstall TemplateHasWhatInstallMakes UpgradeWithReusedValues \
	InstallAfterAnotherRelease NotesAboutTags PagesWorkAsPrinted ServerTakesIt EveryValue UpgradeKeepsTheRightToNodesAsItIs \
	Faults Rollout SplitSnapshot TwoOperatorsOnOneNamespace ManyTransitionsAtOnce ThousandsOfProcedures ManifestForProduction \
	RestoredObjectsAreAdopted RestoreKeepsTheWinners UpgradeOfTheOperator RepairsBackOff \
	Flood BubbleStorm BubbleManyMembers CountedMemoryIsTheLiveHeap NamesAreForgotten DeclaredConcurrencyRefusesNothing \
	SimulationRepeatsItself SimulationOfEditedServicesRepeatsItself
SLOW := Test($(shell echo $(SLOW_TESTS) | tr ' ' '|'))

# report is go test with a line for each package as it ends. It keeps the results for the summary of make test.
RESULTS := $(CURDIR)/bin/test-results
report = $(LESS_GC) $(GOTESTSUM) --format pkgname --format-hide-empty-pkg --hide-summary skipped --jsonfile $(RESULTS)/$@.json -- -vet=off -timeout 20m -skip '^$(SLOW)$$'

# kube-tool is built first. Otherwise test-interfaces would start before test-api-server, and would compile the same packages
# as test-packages at the same time.
.PHONY: test
test: $(GOTESTSUM) kube-tool ## Test router, simulation, controllers, chart and docs, without the slowest tests; needs only Go
	@rm -rf $(RESULTS)
	@$(MAKE) --no-print-directory --keep-going --assume-old=kube-tool -j 2 test-packages test-api-server test-interfaces; status=$$?; \
		printf '\nSummary of make test:\n'; \
		$(GOTESTSUM) --format none --hide-summary skipped,output --raw-command -- cat $(RESULTS)/*.json; \
		[ $$status = 0 ] && echo PASS || { echo FAIL; exit 1; }

# The parts of make test. Most tests wait, so more packages run at once than a small machine has cores.
.PHONY: test-packages test-api-server test-interfaces
test-packages: $(GOTESTSUM)
	@$(report) -p 3 $(OTHER_PACKAGES)

test-api-server: $(GOTESTSUM) kube-tool
	@$(WITH_KUBERNETES) $(report) -p 2 $(API_SERVER_PACKAGES)

test-interfaces: $(GOTESTSUM)
	@cd test && $(report) -count=1 ./released/... ./docs/...

.PHONY: test-slow
test-slow: kube-tool ## Run the slowest tests of chart, controllers and router, which make test leaves out
	@$(WITH_KUBERNETES) $(LESS_GC) $(GO_TEST) -p 3 $(call packages_that_mention,^func $(SLOW)[^A-Za-z0-9]) -run '^$(SLOW)$$'

.PHONY: test-unit
test-unit: test-packages test-interfaces ## Run the part of make test that needs no API server

.PHONY: test-all
test-all: test test-slow test-manifests test-no-loop test-growth test-growth-crds test-chaos test-ui interop test-mixed test-seeds test-race-long test-long ## Run all tests but e2e; needs Linux, root, a C compiler and npm, and installs Debian packages

# The race detector makes a test five to ten times as slow. So of the slowest packages the gate runs the tests in RACE_SAMPLE,
# which have routers, clients and the operator at work at the same time. Simulation, search, conversion and codecs use one goroutine.
RACE_SAMPLED = ./controllers/envtest ./router/cluster $(addprefix $(CONFORMANCE)/,calls events failover limits operations tenants)
RACE_SAMPLE := FromClusterToCallees StandbyTakesOver ThreeReplicasActAsOne ReplicaLost Relay LinkReplaced BubbleDeath \
	EveryTransportReachesEveryOther CallOfALostCalleeIsSentAgain RegroupingWaitsForOpenCalls CallsHaveTheTermOfTheLease \
	DeclaredConcurrency SubscriberThatStopsReading
RACE_WHOLE = $(filter-out $(RACE_SAMPLED) $(ORACLE) $(SIMULATION) $(ELECTION) $(TENURE) ./router/config/convert ./router/wamp,$(call packages,./router/... ./controllers/... ./cmd/...))

.PHONY: test-race
test-race: kube-tool ## Test router, controllers and commands with the race detector; of the slowest packages, a sample
	@$(WITH_KUBERNETES) $(GO_TEST_RACE) -p 3 $(RACE_SAMPLED) -run '^Test($(shell echo $(RACE_SAMPLE) | tr ' ' '|'))$$'
	@$(GO_TEST_RACE) $(ORACLE) -args -oracle.seeds=4
	@$(WITH_KUBERNETES) RAPID_CHECKS=10 $(GO_TEST_RACE) -p 3 $(RACE_WHOLE)

.PHONY: test-race-long
test-race-long: kube-tool ## Run all tests of router, controllers and commands with the race detector
	@$(WITH_KUBERNETES) $(GO_TEST_RACE) -p 2 -timeout 1h -skip 'TestSimulation|ManyMembers' \
		./controllers/envtest ./router/... ./controllers/... ./cmd/...

.PHONY: test-flaws
test-flaws: ## Switch off one mechanism of the cluster at a time, and check that the generated tests notice
	$(GO_TEST) -tags flaws ./router/cluster $(SIMULATION) $(ELECTION) $(TENURE) -run Flaw

.PHONY: test-seeds
test-seeds: ## Run the seeds of test/seeds.txt, which once found a fault
	@grep -v '^#' test/seeds.txt | bash -ex

.PHONY: test-large
test-large: test-flaws ## Test the cluster protocol with 300 seeds, 100 members, 10,000 registrations at once and mutations
	$(GO_TEST) $(SIMULATION) -run 'TestSimulation$$|ManyMembers' -args -sim.seeds=300 -swarm.members=100
	$(GO_TEST) ./router/cluster -run ManyMembers -args -bubble.members=60
	$(GO_TEST) ./router/cluster -run TestBurstOfRegistrations -args -burst.registrations=10000

.PHONY: test-long
test-long: test-large kube-tool ## Run the simulations and the tests of size and of faults at their full length
	@$(WITH_KUBERNETES) $(GO_TEST) ./controllers/envtest -parallel 1 -run 'TestThousands|TestMany|TestFaults' \
		-args -large.procedures=5000 -burst.procedures=300 -fault.seeds=2 -fault.rounds=7 -fault.steps=40
	$(MAKE) --no-print-directory test-no-loop ROUTER_RUN=.

# Further packages in which make test-growth counts work, such as slices,maps. All that import them are compiled anew.
GROWTH_ALSO ?=
GROWTH_RUN ?= .

.PHONY: test-growth
test-growth: ## Test that the work of routers does not grow with callees, calls, procedures, services and subscribers (GROWTH_RUN=Growth/standbys)
	@mkdir -p bin
	@counted=$$( (go list -deps ./router | grep "^$$(go list -m)/router"; printf '%s\n' $(GROWTH_ALSO)) | grep . | paste -s -d , -) && \
		$(GO_TEST) -c -o bin/growth.test -covermode=atomic -coverpkg="$$counted" ./router/internal/testing/growth
	printf '%s\n' 0 1 | xargs -P 2 -I PART bin/growth.test -test.timeout 20m -test.run '$(GROWTH_RUN)' -test.skip OfDeclarations -growth.parts=2 -growth.part=PART

.PHONY: test-growth-crds
test-growth-crds: ## Test that no list or map of the CRDs causes more than n log n in check, operator and router
	@mkdir -p bin
	@counted=$$(go list -deps ./router ./controllers/snapshot | grep "^$$(go list -m)/" | paste -s -d , -) && \
		$(GO_TEST) -c -o bin/growth-crds.test -covermode=atomic -coverpkg="$$counted" ./router/internal/testing/growth
	cd router/internal/testing/growth && printf '%s\n' 0 1 | \
		xargs -P 2 -I PART $(CURDIR)/bin/growth-crds.test -test.timeout 30m -test.run OfDeclarations -growth.parts=2 -growth.part=PART

ROUTER_RUN ?= EveryTransport|Drain|TLS|Behind|InOrder|Goodbye|OneAfter|Pace|Garbage

.PHONY: test-no-loop
test-no-loop: ## Test the router with a goroutine for each connection (ROUTER_RUN=. for all tests)
	ROUTER_TEST_EVENT_LOOP=off $(GO_TEST) ./router/transport
	ROUTER_TEST_EVENT_LOOP=off $(GO_TEST) -p 4 ./router $(CONFORMANCE)/... -run '$(ROUTER_RUN)'

##@ Build and check

.PHONY: lint
lint: check-generated $(GOLANGCI_LINT) ## Run the linters, and check that generated files are up to date
	$(GOLANGCI_LINT) run ./...
	cd test && $(GOLANGCI_LINT) run --config ../.golangci.yml ./...

.PHONY: vulncheck
vulncheck: ## Check the programs and this version of Go for known vulnerabilities (asks vuln.go.dev)
	go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./cmd/...

.PHONY: clean
clean: ## Remove what was built here (caches stay: rm -r ~/.cache/wamp-operator removes those)
	rm -rf bin
