# Targets that run a local Kubernetes for development and tests, and build images without Docker. See README.md here.

KUBE_SRC := $(patsubst %/,%,$(dir $(lastword $(MAKEFILE_LIST))))

# If set, selects where the Kubernetes and Helm binaries come from: conda-forge, archives or modules. See README.md.
PROGRAMS_FROM ?=
export PROGRAMS_FROM

# kube-up starts this many nodes.
NODES ?= 1

# The caching mode of the cluster's DNS: fresh, cached or node-local. See README.md.
DNS ?=

# The kubeconfig that kube-up writes.
KUBE_KUBECONFIG := $(WAMP_CACHE)/run/kubeconfig

# Images are called IMAGE_REPO/NAME:IMAGE_TAG. IMAGES lists NAME=SOURCE, where SOURCE is a
# directory with a main package or a static binary; EXTRA_IMAGES adds to the list. Each image is also tagged
# IMAGE_REPO/NAME:CHART_TAG, which the chart uses by default.
IMAGE_REPO ?= ghcr.io/wamp-operator
IMAGE_TAG ?= dev
CHART_TAG := $(shell sed -n 's/^appVersion: *//p' $(KUBE_SRC)/../../charts/wamp-operator/Chart.yaml)
IMAGES ?= wamp-operator=./cmd/wamp-operator wamp-router=./cmd/wamp-router
EXTRA_IMAGES ?=
IMAGE_DIR := $(if $(WAMP_CACHE),$(WAMP_CACHE)/images)

# The binary of hack/kube. It is built first, because `go run` would not pass on its exit status.
KUBE = $(CACHE)/kube-tool

# A prefix for commands whose tests need an API server or helm. It fetches those programs on first use.
# A target can name further programs in MORE_PROGRAMS.
WITH_KUBERNETES = bin="$$($(KUBE) binaries etcd kube-apiserver kubectl helm $(MORE_PROGRAMS))" && \
	export KUBEBUILDER_ASSETS="$$bin" HELM="$$bin/helm" \
		KUBEBUILDER_CONTROLPLANE_START_TIMEOUT=2m KUBEBUILDER_CONTROLPLANE_STOP_TIMEOUT=2m &&

##@ Local Kubernetes

.PHONY: kube-tool
kube-tool:
	@mkdir -p $(CACHE)
	@$(LESS_GC) go build -o $(KUBE) ./$(KUBE_SRC)

.PHONY: kube-up
kube-up: kube-tool ## Start a local Kubernetes (NODES=1)
	@$(KUBE) up -nodes $(NODES) $(DNS:%=-dns %)

.PHONY: kube-down
kube-down: kube-tool ## End the local Kubernetes and remove all that belongs to it
	@$(KUBE) down

.PHONY: kube-status
kube-status: kube-tool ## Show the local Kubernetes and the export lines to use it
	@$(KUBE) status

# Get Kubernetes' programs, kubectl and helm; print their directory (PROGRAMS_FROM=modules).
.PHONY: kube-binaries
kube-binaries: kube-tool
	@$(KUBE) binaries

# Get etcd, kube-apiserver and kubectl; print KUBEBUILDER_ASSETS.
.PHONY: envtest-assets
envtest-assets: kube-tool
	@$(KUBE) envtest-assets

.PHONY: images
images: ## Build the container images (IMAGE_TAG=dev, EXTRA_IMAGES=name=dir)
	@go run ./hack/images -out $(call path_in,IMAGE_DIR) -repo $(IMAGE_REPO) -tag $(IMAGE_TAG),$(CHART_TAG) -version $(VERSION) $(IMAGES) $(EXTRA_IMAGES)

.PHONY: images-load
images-load: kube-tool images ## Build the images and load them into the local Kubernetes
	@$(KUBE) load $(foreach i,$(IMAGES) $(EXTRA_IMAGES),$(call path_in,IMAGE_DIR)/$(firstword $(subst =, ,$(i))).tar)
