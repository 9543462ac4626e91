# Tests that are left out of the checks for each commit: new random seeds, long runs, and targets measured in wall-clock time.

##@ Search for faults

# The first seed of make nightly. The seeds of two days never overlap.
NIGHTLY_SEED ?= $(shell date -u +%y%m%d)0000000

# The parts of make nightly, as steps of .ci/run. The workflow runs each part on a machine of its own.
PARTS ?= seeds days code rounds suites pods weekly
fresh = 'seeds MINUTES=$(1) FIRST=$(NIGHTLY_SEED) $(2)'
NIGHTLY_seeds = $(call fresh,30,OF=sim) $(call fresh,17,OF=oracle) $(call fresh,10,OF=test-mixed) \
	$(call fresh,10,PKG=$(ORACLE) RUN=TestPoolUnderOverload) $(call fresh,3,PKG=$(CONFORMANCE)/goclient RUN=TestRolloutKeepsTheOrder) \
	$(call fresh,5,PKG=./router/internal/cluster RUN=TestFounding) $(call fresh,5,PKG=$(TENURE) RUN=TestSearchWithRandomFaultsAndElectionsNeverFindsTwoActiveInstances) \
	$(call fresh,10,PKG=./controllers/simulation RUN=TestGeneratedUpdates) $(call fresh,7,PKG=./router/wamp) fuzz
NIGHTLY_days = $(call fresh,30,OF=day DAY_FLAGS=-parallel=2) 'day FIRST=$(NIGHTLY_SEED) PREVIOUS=compare DAY_FLAGS=-parallel=4' day-matrix soak
NIGHTLY_code = 'test LEVEL=long FIRST=$(NIGHTLY_SEED)' 'test-race LEVEL=long' test-flaws test-growth bench-call-all test-arm64 test-386
NIGHTLY_rounds = test-rounds 'test-repeat WITHIN=30m'
NIGHTLY_suites = $(foreach suite,clients $(filter-out e2e,$(SUITES)),'test-$(suite) LEVEL=long') chaos
# The long scenario is a step of its own, so that the other tests get a new cluster and their own timeout.
NIGHTLY_pods = e2e-long 'test-e2e LEVEL=long TESTFLAGS=-skip=TestOneDealer'
NIGHTLY_weekly = $(foreach day,$(WEEKDAYS),$(or $(WEEKLY_$(day)),$(error WEEKDAYS has "$(day)"; the days are 1 to 7)))

# Each of these steps runs on one day of the week. Monday is 1.
WEEKDAYS ?= $(shell date -u +%u)
WEEKLY_1 = test-no-loop
WEEKLY_2 = test-growth-crds
WEEKLY_3 = release-check
WEEKLY_4 = e2e-ipv6
WEEKLY_5 = mutate
WEEKLY_6 = e2e-keda
WEEKLY_7 = guarantees

.PHONY: nightly
nightly: export PROGRAMS_FROM := modules
nightly: ## Run new seeds and the long tests, and check measured times against their limits, as root (PARTS='seeds days code rounds suites pods weekly' WEEKDAYS='1 7')
	@.ci/run $(or $(foreach part,$(PARTS),$(or $(NIGHTLY_$(part)),$(error PARTS has "$(part)"; make help-all lists the parts))),$(error PARTS is empty))

OF ?= $(if $(PKG),test,sim)
MINUTES ?= 10

.PHONY: seeds
seeds: ## Repeat a target at LEVEL=long with new seeds, for a time (MINUTES=10 FIRST=1, and OF=sim, oracle, test-mixed or day, or PKG= RUN=)
	@hack/seeds $(OF) $(MINUTES) $(FIRST)

.PHONY: sim oracle
sim oracle: DEFAULT_LEVEL := long

sim: ## Run the simulation of the cluster protocol over more seeds (FIRST=1 SEEDS=200)
	$(LEVEL_ENV) $(GO_TEST) $(SIMULATION) -count=1 -v -timeout 0 -run TestSimulation -skip 'Notices|RepeatsItself' $(CHOICE)

oracle: ## Run generated applications on one replica and on three, over more seeds (FIRST=1 SEEDS=100)
	$(LEVEL_ENV) $(GO_TEST) $(ORACLE) -count=1 -timeout 0 -skip TestPoolUnderOverload $(CHOICE)

# Mutation test: alter each condition in package tenure (votes, terms and leases), one at a time, and check that a test fails.
.PHONY: mutate
mutate:
	go run ./hack/mutate $(TENURE)

FUZZTIME ?= 30s
# The fuzz targets, as DIRECTORY:FUNCTION. The codecs' targets come first, since they have the fewest imports to instrument.
FUZZ_TARGETS = $(shell grep -roE '^func Fuzz[A-Za-z0-9]*' --include '*_test.go' router | sed 's|/[^/]*:func |:|' | grep -E '$(or $(value RUN),.)' | sort -r)

# Run every fuzz target for a while (FUZZTIME=30s each, RUN= for some).
.PHONY: fuzz
fuzz:
	@set -e; for target in $(or $(FUZZ_TARGETS),$(error RUN matches no fuzz target)); do \
		echo "$$target"; \
		go test "./$${target%:*}" -run '^$$' -fuzz "^$${target#*:}$$" -fuzztime $(FUZZTIME); \
	done

ARM64_PACKAGES := ./internal/netio/eventloop ./router/transport ./router/wamp/...
ARM64_FAILOVER := ReplicaIsKilled|LostCallee|Unreachable|DeadHost|OneActiveInstance|StandbyWaitsForTheLease
QEMU = $$(command -v qemu-aarch64)
GO_TEST_ARM64 = ROUTER_TEST_EMULATOR=$(QEMU) GOARCH=arm64 $(GO_TEST) -exec $(QEMU) -count=1

# Test event loop, transport, codecs and failovers of three routers for arm64, under qemu-user.
.PHONY: test-arm64
test-arm64:
	@command -v qemu-aarch64 >/dev/null || hack/apt-install qemu-user
	$(GO_TEST_ARM64) $(CONFORMANCE)/failover -v -run '$(ARM64_FAILOVER)' $(CHOICE)
	$(GO_TEST_ARM64) -p 1 $(ARM64_PACKAGES) $(CHOICE)

# Test the codecs and the Go client where an int has 32 bits, as on small devices. It needs an amd64 machine.
.PHONY: test-386
test-386:
	GOARCH=386 go test -short ./router/wamp ./router/client/clienttest

# Check that calling all of 1,000 workers costs the routers at most 15 times as much CPU time as calling all of 100.
.PHONY: bench-call-all
bench-call-all:
	go test $(CONFORMANCE)/calls -timeout 0 -run '^$$' -bench '^BenchmarkCallAll$$' -benchtime 100x
