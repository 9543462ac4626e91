# Development tools, built from hack/tools/go.mod at the versions pinned there.
# The directory is keyed by the contents of go.mod and the Go version, so a changed pin rebuilds.

TOOLS_SRC := $(patsubst %/,%,$(dir $(lastword $(MAKEFILE_LIST))))
TOOLS_KEY := $(shell (cat $(TOOLS_SRC)/go.mod $(TOOLS_SRC)/go.sum; go env GOVERSION) | $(SHA256) | cut -c1-12)
TOOLS_BIN = $(CACHE)/tools/$(TOOLS_KEY)

CONTROLLER_GEN = $(TOOLS_BIN)/controller-gen
GOLANGCI_LINT = $(TOOLS_BIN)/golangci-lint
CRD_REF_DOCS = $(TOOLS_BIN)/crd-ref-docs
HELM_DOCS = $(TOOLS_BIN)/helm-docs

# tool/NAME builds a tool unless the cache has it.
tool/%:
	@[ -e $(TOOLS_BIN)/$* ] && exit 0; \
	echo "building $*"; \
	cd $(TOOLS_SRC) && $(LESS_GC) go build -ldflags "-s -w" -o $(TOOLS_BIN)/$* $$(go list tool | grep '/$*$$')

# gotestsum is not in go.mod here, so that make test does not download the modules of the other tools.
GOTESTSUM_VERSION := v1.13.0
GOTESTSUM_BIN = $(CACHE)/tools/gotestsum-$(GOTESTSUM_VERSION)
GOTESTSUM = $(GOTESTSUM_BIN)/gotestsum

tool/gotestsum:
	@[ -e $(GOTESTSUM) ] && exit 0; \
	echo "building gotestsum"; \
	GOBIN=$(GOTESTSUM_BIN) $(LESS_GC) go install gotest.tools/gotestsum@$(GOTESTSUM_VERSION)
