# The search for faults that the gate leaves out: fresh seeds, long runs, and aims in wall time.

##@ Search for faults

# How many seeds a generated test runs, and from which one: make sim SEEDS=5000 FIRST=1
SEEDS ?= 2000
FIRST ?= 1

# The first seed of make nightly. The seeds of two days never overlap.
NIGHTLY_SEED ?= $(shell date -u +%y%m%d)00000

# The parts of make nightly, as steps of .ci/run. The workflow runs each part on a machine of its own.
PARTS ?= seeds days long pods
NIGHTLY_seeds = 'sim FIRST=$(NIGHTLY_SEED)' 'oracle FIRST=$(NIGHTLY_SEED)' 'starts FIRST=$(NIGHTLY_SEED)' \
	'test-mixed FIRST=$(NIGHTLY_SEED) MIXED_SEEDS=156' 'properties TEST_SEED=$(NIGHTLY_SEED)' fuzz
NIGHTLY_days = 'day SEEDS=10 FIRST=$(NIGHTLY_SEED) DAY_FLAGS=-parallel=4' 'day FIRST=$(NIGHTLY_SEED) PREVIOUS=compare DAY_FLAGS=-parallel=4'
NIGHTLY_long = 'search FIRST=$(NIGHTLY_SEED)' mutate test-long test-race-long test-growth test-growth-crds 'flood FLOODSEED=$(NIGHTLY_SEED)' test-chaos chaos interop-long test-behavior-long test-clients-long release-check
NIGHTLY_pods = e2e-long e2e-ipv6 e2e-founding e2e-keda

.PHONY: nightly
nightly: ## Run fresh seeds, long runs and the aims in wall time; takes hours, as root (PARTS='seeds days long pods')
	@.ci/run $(or $(foreach part,$(PARTS),$(or $(NIGHTLY_$(part)),$(error PARTS has "$(part)"; the parts are seeds, days, long and pods))),$(error PARTS is empty))

.PHONY: sim
sim: ## Run the simulation of the cluster protocol over more seeds (SEEDS=2000 FIRST=1)
	$(GO_TEST) $(SIMULATION) -count=1 -v -timeout 0 -run 'TestSimulation(OfFailover|OfEditedServices)?$$' -args -sim.seeds=$(SEEDS) -sim.first=$(FIRST)

.PHONY: search
search: ## Search the election for violations of P8, within the bounds of docs/guarantees.md
	$(GO_TEST) $(ELECTION) -count=1 -v -timeout 0 -run 'TestSearch$$' -args -search.large
	$(GO_TEST) $(TENURE) -count=1 -v -timeout 0 -run TestSearch -args -search.large -search.seeds=100000 -search.first=$(FIRST)

.PHONY: mutate
mutate: ## Change each condition of the votes, terms and leases in turn, and check that their tests notice
	go run ./hack/mutate $(TENURE)

.PHONY: oracle
oracle: ## Run generated applications on one replica and on three, over more seeds (SEEDS=2000 FIRST=1)
	$(GO_TEST) $(ORACLE) -count=1 -timeout 0 -args -oracle.seeds=$(SEEDS) -oracle.first=$(FIRST)

.PHONY: starts
starts: ## Start, replace and scale whole nodes under bad DNS, over more seeds (SEEDS=2000 FIRST=1)
	go test ./router/cluster -count=1 -timeout 0 -run 'TestFounding$$' -args -founding.seeds=$(SEEDS) -founding.first=$(FIRST)

.PHONY: properties
properties: ## Run the packages that have property tests, with 5,000 cases each (TEST_SEED=1)
	RAPID_CHECKS=5000 $(GO_TEST) -count=1 $(call packages_that_mention,rapid\.Check|testrun\.Seed|servicestates\.Each)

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
