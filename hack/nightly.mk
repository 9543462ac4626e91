# The search for faults that the gate leaves out: fresh seeds, long runs, and aims in wall time.

##@ Search for faults

# How many seeds a generated test runs, and from which one: make sim SEEDS=5000 FIRST=1
SEEDS ?= 2000
FIRST ?= 1

# The first seed of make nightly. The seeds of two days never overlap.
NIGHTLY_SEED ?= $(shell date -u +%y%m%d)0000000

# Each step of make nightly plays this share of its time, seeds, scenarios or tests, and at least one.
# Scenarios are cut by their programs, with internal/testing/share.
PERCENT ?= 100
$(if $(shell echo '$(PERCENT)' | grep -x '[1-9][0-9]*'),,$(error PERCENT is "$(PERCENT)", which is no positive whole number))
export TEST_PERCENT = $(PERCENT)
scaled = $(shell echo $$(( ($(1) * $(PERCENT) + 99) / 100 )))

# share returns the first PERCENT of the words $(2). If that leaves some out, it prints which of the $(1) are played.
share = $(call announce_share,$(1),$(2),$(wordlist 1,$(call scaled,$(words $(2))),$(2)))
announce_share = $(if $(filter-out $(3),$(2)),$(info Playing $(words $(3)) of $(words $(2)) $(1): $(3)))$(3)

# share_of_tests returns an expression for -run with a share of the tests in the directories $(1) whose names contain $(2).
share_of_tests = ^($(shell echo $(call share,tests,$(call tests_in,$(1),$(2))) | tr ' ' '|'))$$
tests_in = $(filter-out TestMain,$(shell grep -ohE '^func Test[A-Za-z0-9_]*$(2)[A-Za-z0-9_]*' $(addsuffix /*_test.go,$(1)) | cut -c 6-))

# The parts of make nightly, as steps of .ci/run. The workflow runs each part on a machine of its own.
PARTS ?= seeds days long pods weekly
fresh = 'seeds OF=$(1) MINUTES=$(2) FIRST=$(NIGHTLY_SEED)$(if $(3), $(3))'
NIGHTLY_seeds = $(call fresh,sim,30) $(call fresh,oracle,17) $(call fresh,rollouts,3) $(call fresh,overload,10) $(call fresh,starts,5) $(call fresh,search-claims,5) \
	$(call fresh,test-mixed,10) $(call fresh,properties,7) fuzz
NIGHTLY_days = $(call fresh,day,30,DAY_FLAGS=-parallel=2) 'day FIRST=$(NIGHTLY_SEED) PREVIOUS=compare DAY_FLAGS=-parallel=4' \
	'day-matrix SEEDS=$(call scaled,3)' test-streams test-pythons 'soak SOAKTIME=$(call scaled,30)m'
NIGHTLY_long = test-race-long test-flaws 'search SEARCH_SEEDS=$(call scaled,500)' test-growth bench-call-all \
	'flood FLOODTIME=$(call scaled,120)s FLOODSEED=$(NIGHTLY_SEED)' test-chaos chaos interop-previous test-arm64
NIGHTLY_pods = e2e-long
NIGHTLY_weekly = $(foreach day,$(WEEKDAYS),$(or $(WEEKLY_$(day)),$(error WEEKDAYS has "$(day)"; the days are 1 to 7)))

# The rarer steps take turns. Monday is 1.
WEEKDAYS ?= $(shell date -u +%u)
WEEKLY_1 = test-long test-growth-crds
WEEKLY_2 = test-behavior-long
WEEKLY_3 = interop-long test-clients-long
WEEKLY_4 = e2e-ipv6 e2e-founding
WEEKLY_5 = mutate release-check
WEEKLY_6 = e2e-keda
WEEKLY_7 = guarantees

.PHONY: nightly
nightly: export PROGRAMS_FROM := modules
nightly: ## Run fresh seeds, long runs and the aims in wall time, as root (PARTS='seeds days long pods weekly' PERCENT=100 WEEKDAYS='1 7')
	@.ci/run $(or $(foreach part,$(PARTS),$(or $(NIGHTLY_$(part)),$(error PARTS has "$(part)"; the parts are seeds, days, long, pods and weekly))),$(error PARTS is empty))

# How many seeds make seeds plays at a time. From 200 on, the simulation checks that each kind of fault has occurred.
BATCH_sim := 200
BATCH_oracle := 100
BATCH_overload := 20
BATCH_rollouts := 50
BATCH_starts := 100
BATCH_search-claims := 5000
BATCH_test-mixed := 26
BATCH_properties := 1
BATCH_day := 1
OF ?= sim
MINUTES ?= 10

.PHONY: seeds
seeds: ## Play seeds of a generated test for a time (OF=sim MINUTES=10 FIRST=1; also oracle, overload, rollouts, starts, search-claims, test-mixed, properties, day)
	@hack/seeds $(OF) $(call scaled,60 * $(MINUTES)) $(FIRST) $(call scaled,$(or $(BATCH_$(OF)),$(error OF is "$(OF)", which is no generated test)))

.PHONY: sim
sim: ## Run the simulation of the cluster protocol over more seeds (SEEDS=2000 FIRST=1)
	$(GO_TEST) $(SIMULATION) -count=1 -v -timeout 0 -run 'TestSimulation(OfFailover|OfEditedServices|OfStarvedRouters|OfBrokenNetworks|OfShrinking|OfResizing)?$$' -args -sim.seeds=$(SEEDS) -sim.first=$(FIRST)

SEARCH_SEEDS ?= 100000

.PHONY: search
search: ## Search the election for violations of P8, within the bounds of docs/guarantees.md
	$(GO_TEST) $(ELECTION) -count=1 -v -timeout 0 -run 'TestSearch$$' -args -search.large
	$(GO_TEST) $(TENURE) -count=1 -v -timeout 0 -run TestSearch -args -search.large -search.seeds=$(SEARCH_SEEDS) -search.first=$(FIRST)

# Run only the random part of search: votes, terms and leases with arbitrary claims (SEEDS=2000 FIRST=1).
.PHONY: search-claims
search-claims:
	$(GO_TEST) $(TENURE) -count=1 -timeout 0 -run TestSearchWithArbitraryClaims -args -search.seeds=$(SEEDS) -search.first=$(FIRST)

# Change each condition of the votes, terms and leases in turn, and check that their tests notice.
.PHONY: mutate
mutate:
	go run ./hack/mutate $(TENURE)

.PHONY: oracle
oracle: ## Run generated applications on one replica and on three, over more seeds (SEEDS=2000 FIRST=1)
	$(GO_TEST) $(ORACLE) -count=1 -timeout 0 -args -oracle.seeds=$(SEEDS) -oracle.first=$(FIRST) -overload.seeds=0

WORKERS ?= 500

# Overload generated pools of workers in virtual time, over more seeds (SEEDS=2000 FIRST=1 WORKERS=500).
.PHONY: overload
overload:
	$(GO_TEST) $(ORACLE) -count=1 -timeout 0 -run TestPoolUnderOverload -args -overload.seeds=$(SEEDS) -oracle.first=$(FIRST) -overload.workers=$(WORKERS)

# Replace all routers under generated pools, with Go and HTTP callers, over more seeds (SEEDS=2000 FIRST=1).
.PHONY: rollouts
rollouts:
	$(GO_TEST) ./router/internal/testing/conformance/goclient -count=1 -timeout 0 -run TestRolloutKeepsTheOrder -args -rollout.seeds=$(SEEDS) -rollout.first=$(FIRST)

# Start, replace and scale whole nodes under bad DNS, over more seeds (SEEDS=2000 FIRST=1).
.PHONY: starts
starts:
	go test ./router/cluster -count=1 -timeout 0 -run 'TestFounding$$' -args -founding.seeds=$(SEEDS) -founding.first=$(FIRST)

PROPERTY_PACKAGES = $(call packages_that_mention,rapid\.Check|testrun\.Seed|servicestates\.Each)

# Run the packages that have property tests, with 5,000 cases each (TEST_SEED=1).
.PHONY: properties
properties:
	RAPID_CHECKS=$(call scaled,5000) $(GO_TEST) -count=1 $(call share,packages,$(PROPERTY_PACKAGES))

FUZZTIME ?= 30s
# Each is DIRECTORY:FUNCTION. Those of the codecs come first, since they have the fewest imports to instrument.
FUZZ_TARGETS = $(shell grep -roE '^func Fuzz[A-Za-z0-9]*' --include '*_test.go' router | sed 's|/[^/]*:func |:|' | sort -r)

# Run every fuzz target for a while (FUZZTIME=30s each).
.PHONY: fuzz
fuzz:
	@set -e; for target in $(call share,fuzz targets,$(FUZZ_TARGETS)); do \
		echo "$$target"; \
		go test "./$${target%:*}" -run '^$$' -fuzz "^$${target#*:}$$" -fuzztime $(FUZZTIME); \
	done

ARM64_PACKAGES := ./router/internal/base/eventloop ./router/transport ./router/wamp/...
ARM64_FAILOVER := ReplicaIsKilled|LostCallee|Unreachable|DeadHost|OneActiveInstance|StandbyWaitsForTheLease
QEMU = $$(command -v qemu-aarch64)
GO_TEST_ARM64 = ROUTER_TEST_EMULATOR=$(QEMU) GOARCH=arm64 $(GO_TEST) -exec $(QEMU) -count=1

# Test event loop, transport, codecs and failovers of three routers for arm64, under qemu-user.
.PHONY: test-arm64
test-arm64:
	@command -v qemu-aarch64 >/dev/null || hack/apt-install qemu-user
	$(GO_TEST_ARM64) $(CONFORMANCE)/failover -v -run '$(ARM64_FAILOVER)'
	$(GO_TEST_ARM64) -p 1 $(call share,packages,$(ARM64_PACKAGES))

# Check that a call to all of 1,000 workers needs at most 15 times the routers' CPU time of one to 100.
.PHONY: bench-call-all
bench-call-all:
	go test $(CONFORMANCE)/calls -timeout 0 -run '^$$' -bench '^BenchmarkCallAll$$' -benchtime 100x

FLOODTIME ?= 2m
# Which messages are sent: the test prints it. make flood FLOODSEED=7 repeats a run.
FLOODSEED ?= $(shell date +%s)

# Flood a router of 256 MiB with generated messages (FLOODTIME=2m FLOODSEED=7; as root in a real cgroup: FLOODCGROUP=/sys/fs/cgroup).
.PHONY: flood
flood:
	go test $(CONFORMANCE)/limits -count=1 -v -timeout 0 -run 'TestFlood$$' -args -flood.time=$(FLOODTIME) -flood.seed=$(FLOODSEED) -flood.cgroup=$(FLOODCGROUP)
