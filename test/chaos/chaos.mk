# What happens to a cluster when things break. Router processes run in network namespaces of their own,
# which needs root; nothing outside them is touched.

CHAOS_SRC := $(patsubst %/,%,$(dir $(lastword $(MAKEFILE_LIST))))
CHAOS_BIN := $(ROOT)/bin/chaos

# Flags for the command, for example CHAOS='-scenario split -duration 1m -seed 7'; -help lists them.
CHAOS ?=

##@ Search for faults

# Package upgrade expects an exact rotation, which routers that are starved of CPU can miss.
test-chaos: SUITE_FLAGS = $(call at,long,-p 1)

CHAOS_LIBRARIES := test/interop/autobahn/node_modules/.package-lock.json python-client

.PHONY: chaos
chaos: $(CHAOS_LIBRARIES) ## Break clusters of router processes under load, as root, in about a quarter of an hour (CHAOS='-scenario split -seed 7')
	@go build -ldflags '$(LDFLAGS)' -o $(CHAOS_BIN)/ ./cmd/wamp-router ./cmd/wamp
	@cd $(CHAOS_SRC) && go build -o $(CHAOS_BIN)/ ./cmd/chaos
	@$(CHAOS_BIN)/chaos -router $(CHAOS_BIN)/wamp-router -wamp $(CHAOS_BIN)/wamp $(CHAOS)

##@ Measurements

# One figure or some of them: make guarantees ONLY=visible,killed
ONLY ?=
# More flags for the command, for example GUARANTEES='-calls 1000000 -dir /tmp/guarantees'.
GUARANTEES ?=

.PHONY: guarantees
guarantees: $(CHAOS_LIBRARIES) ## Measure the figures of test/chaos/figures/README.md, as root (ONLY=visible,killed for some)
	@command -v haproxy >/dev/null || hack/apt-install haproxy
	@cd $(CHAOS_SRC) && go build -o $(CHAOS_BIN)/ ./cmd/guarantees ./ledger
	@go build -ldflags '$(LDFLAGS)' -o $(CHAOS_BIN)/ ./cmd/wamp-router ./examples/go/caller
	@$(CHAOS_BIN)/guarantees -router $(CHAOS_BIN)/wamp-router -only '$(ONLY)' $(GUARANTEES)
