# wamp-operator: a Kubernetes operator that makes a set of WAMP router pods act as one dealer.
# `make demo` shows it, `make test` checks it; `make help` lists the rest.

SHELL := /bin/bash
.DEFAULT_GOAL := help

# The same flags everywhere, so that one build of the dependencies serves tests, programs and other clones.
GOFLAGS := $(filter-out -trimpath,$(shell go env GOFLAGS)) -trimpath
CGO_ENABLED := 0
export GOFLAGS CGO_ENABLED

# make lint runs vet.
GO_TEST := go test -vet=off -timeout 20m
GO_TEST_RACE := CGO_ENABLED=1 $(GO_TEST) -race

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

include hack/tools/tools.mk
include hack/kube/kube.mk
include hack/operator.mk
-include test/test.mk
include test/bench/bench.mk

.PHONY: help
help: ## List the targets
	@grep -hE '^[a-z0-9-]+:.*## ' $(MAKEFILE_LIST) | sort -u | awk -F ':.*## ' '{printf "  %-18s %s\n", $$1, $$2}'

.PHONY: build
build: ## Build the operator, the router, kubectl-wamp and wamp into bin/
	@mkdir -p bin
	go build -ldflags '$(LDFLAGS)' -o bin/ ./cmd/...

.PHONY: dev
dev: ## Run three replicas on this machine, without Kubernetes (ports 8080, 8090, 8100)
	@mkdir -p bin
	@go build -ldflags '$(LDFLAGS)' -o bin/ ./cmd/wamp-router
	@bin/wamp-router dev

CONFORMANCE := ./router/internal/testing/conformance
SIMULATION := ./router/cluster/internal/simulation

# The slowest packages start first. Most tests wait, so more packages run at once than a small machine has cores.
SLOWEST := ./controllers/envtest $(SIMULATION) ./router/cluster $(CONFORMANCE)/... ./charts/...

.PHONY: test
test: check-generated kube-tool ## Test router, simulation, controllers, chart and docs; needs only Go
	@$(WITH_KUBERNETES) $(GO_TEST) -p 4 $(SLOWEST) ./...
	@$(MAKE) --no-print-directory test-released test-docs

.PHONY: test-all
test-all: test test-manifests test-no-loop test-growth test-chaos test-ui interop test-mixed test-race test-long ## Run all tests but e2e; needs Linux, root, a C compiler and npm, and installs Debian packages

.PHONY: test-unit
test-unit: test-released test-docs ## Run the part of make test that needs no API server
	$(GO_TEST) -p 4 $(SIMULATION) ./router/cluster ./...

.PHONY: test-race
test-race: kube-tool ## Test router, controllers and commands with the race detector
	@$(WITH_KUBERNETES) $(GO_TEST_RACE) -p 2 -skip 'TestSimulation|ManyMembers' \
		./controllers/envtest ./router/... ./controllers/... ./cmd/...

.PHONY: test-large
test-large: ## Test the cluster protocol with 300 seeds, 100 members, 10,000 registrations at once and mutations
	$(GO_TEST) -tags flaws ./router/cluster $(SIMULATION) -run Flaw
	$(GO_TEST) $(SIMULATION) -run 'TestSimulation$$|ManyMembers' -args -sim.seeds=300 -swarm.members=100
	$(GO_TEST) ./router/cluster -run ManyMembers -args -bubble.members=60
	$(GO_TEST) ./router/cluster -run TestBurstOfRegistrations -args -burst.registrations=10000

.PHONY: test-long
test-long: test-large kube-tool ## Run the simulations and the tests of size and of faults at their full length
	@$(WITH_KUBERNETES) $(GO_TEST) ./controllers/envtest -parallel 1 -run 'TestThousands|TestMany|TestFaults' \
		-args -large.procedures=5000 -burst.procedures=300 -fault.seeds=2 -fault.rounds=7
	$(MAKE) --no-print-directory test-no-loop ROUTER_RUN=.

# Further packages in which make test-growth counts work, such as slices,maps. All that import them are compiled anew.
GROWTH_ALSO ?=
GROWTH_RUN ?= .

.PHONY: test-growth
test-growth: ## Test that the work of routers does not grow with callees, calls, procedures and subscribers (GROWTH_RUN=Growth/standbys)
	@mkdir -p bin
	@counted=$$( (go list -deps ./router | grep "^$$(go list -m)/router"; printf '%s\n' $(GROWTH_ALSO)) | grep . | paste -s -d , -) && \
		$(GO_TEST) -c -o bin/growth.test -covermode=atomic -coverpkg="$$counted" ./router/internal/testing/growth
	printf '%s\n' 0 1 | xargs -P 2 -I PART bin/growth.test -test.timeout 20m -test.run '$(GROWTH_RUN)' -growth.parts=2 -growth.part=PART

ROUTER_RUN ?= EveryTransport|Drain|TLS|Behind|InOrder|Goodbye|OneAfter|Pace|Garbage

.PHONY: test-no-loop
test-no-loop: ## Test the router with a goroutine for each connection (ROUTER_RUN=. for all tests)
	ROUTER_TEST_EVENT_LOOP=off $(GO_TEST) ./router/transport
	ROUTER_TEST_EVENT_LOOP=off $(GO_TEST) -p 4 ./router $(CONFORMANCE)/... -run '$(ROUTER_RUN)'

# How many seeds the simulation runs, and from which one: make sim SEEDS=5000 FIRST=1
SEEDS ?= 2000
FIRST ?= 1

.PHONY: sim
sim: ## Run the simulation of the cluster protocol over more seeds (SEEDS=2000 FIRST=1)
	go test $(SIMULATION) -count=1 -v -timeout 0 -run 'TestSimulation(OfFailover|OfRenamedServices)?$$' -args -sim.seeds=$(SEEDS) -sim.first=$(FIRST)

.PHONY: oracle
oracle: ## Run generated applications on one replica and on three, over more seeds (SEEDS=2000 FIRST=1)
	$(GO_TEST) ./router/internal/testing/oracle -count=1 -timeout 0 -args -oracle.seeds=$(SEEDS) -oracle.first=$(FIRST)

.PHONY: starts
starts: ## Start, replace and scale whole nodes under bad DNS, over more seeds (SEEDS=2000 FIRST=1)
	go test ./router/cluster -count=1 -timeout 0 -run 'TestFounding$$' -args -founding.seeds=$(SEEDS) -founding.first=$(FIRST)

FUZZTIME ?= 30s

.PHONY: fuzz
fuzz: ## Run every fuzz target for a while (FUZZTIME=30s each)
	@set -e; grep -rlE '^func Fuzz' --include '*_test.go' router | while read -r f; do \
		for target in $$(sed -nE 's/^func (Fuzz[A-Za-z0-9]*)\(.*/\1/p' $$f); do \
			echo "$$(dirname $$f) $$target"; \
			go test ./$$(dirname $$f) -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME); \
		done; \
	done

FLOODTIME ?= 2m
# Which messages are sent: the test prints it. make flood FLOODSEED=7 repeats a run.
FLOODSEED ?= $(shell date +%s)

.PHONY: flood
flood: ## Flood a router of 256 MiB with generated messages (FLOODTIME=2m FLOODSEED=7; as root in a real cgroup: FLOODCGROUP=/sys/fs/cgroup)
	go test $(CONFORMANCE)/limits -count=1 -v -timeout 0 -run 'TestFlood$$' -args -flood.time=$(FLOODTIME) -flood.seed=$(FLOODSEED) -flood.cgroup=$(FLOODCGROUP)

.PHONY: lint
lint: $(GOLANGCI_LINT) ## Run the linters
	$(GOLANGCI_LINT) run ./...
	cd test && $(GOLANGCI_LINT) run --config ../.golangci.yml ./...

.PHONY: vulncheck
vulncheck: ## Check the programs and this version of Go for known vulnerabilities (asks vuln.go.dev)
	go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./cmd/...

.PHONY: clean
clean: ## Remove what was built here (caches stay: rm -r ~/.cache/wamp-operator removes those)
	rm -rf bin
