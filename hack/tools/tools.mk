# Development tools, built from hack/tools/go.mod at the versions pinned there.
# The directory is keyed by the contents of go.mod and the Go version, so a changed pin rebuilds.

TOOLS_SRC := $(patsubst %/,%,$(dir $(lastword $(MAKEFILE_LIST))))
WAMP_CACHE ?= $(if $(XDG_CACHE_HOME),$(XDG_CACHE_HOME),$(HOME)/.cache)/wamp-operator
TOOLS_KEY := $(shell (cat $(TOOLS_SRC)/go.mod $(TOOLS_SRC)/go.sum; go env GOVERSION) | $(SHA256) | cut -c1-12)
TOOLS_BIN := $(WAMP_CACHE)/tools/$(TOOLS_KEY)

CONTROLLER_GEN := $(TOOLS_BIN)/controller-gen
GOLANGCI_LINT := $(TOOLS_BIN)/golangci-lint
CRD_REF_DOCS := $(TOOLS_BIN)/crd-ref-docs
HELM_DOCS := $(TOOLS_BIN)/helm-docs
TOOLS := $(CONTROLLER_GEN) $(GOLANGCI_LINT) $(CRD_REF_DOCS) $(HELM_DOCS)

# gotestsum is not in go.mod here, so that make test does not download the modules of the other tools.
GOTESTSUM_VERSION := v1.13.0
GOTESTSUM := $(WAMP_CACHE)/tools/gotestsum-$(GOTESTSUM_VERSION)/gotestsum

$(GOTESTSUM):
	@echo "building $(@F)"
	@GOBIN=$(@D) $(LESS_GC) go install gotest.tools/gotestsum@$(GOTESTSUM_VERSION)

$(TOOLS):
	@echo "building $(@F)"
	@cd $(TOOLS_SRC) && $(LESS_GC) go build -ldflags "-s -w" -o $@ $$(go list tool | grep '/$(@F)$$')
