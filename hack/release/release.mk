# Targets that build and check the files of a release. Only the rehearsal test pushes anything, and only to its own registry.

RELEASE_SRC := $(patsubst %/,%,$(dir $(lastword $(MAKEFILE_LIST))))
DIST ?= dist

##@ Releases

# Build Helm from its pinned module, because the bytes of the chart archive depend on Helm's version.
release release-check: export PROGRAMS_FROM := modules

.PHONY: release
release: kube-tool ## Make images, programs, chart, manifests, SBOMs and checksums of a commit, replacing dist/ (VERSION=v1.2.3)
	@bin="$$($(KUBE) binaries helm kubectl)" && \
	go run ./$(RELEASE_SRC) -version '$(VERSION)' -out $(call path_in,DIST) -helm "$$bin/helm" -kubectl "$$bin/kubectl"

# The version that release-check builds. No real release uses it.
REHEARSAL = v$(CHART_TAG)-rehearsal

# The operating systems for which release-check builds the CLIs. Adding darwin and windows takes ten minutes with an empty cache.
SYSTEMS ?= linux

# Check that releases are reproducible: build HEAD in two directories and compare (SYSTEMS=linux,darwin,windows for all).
.PHONY: release-check
release-check: kube-tool
	@$(GO_TEST) -short ./hack/packages ./$(RELEASE_SRC)
	@set -e; bin="$$($(KUBE) binaries helm kubectl)"; at=$$(mktemp -d); trap 'rm -rf "$$at"' EXIT; \
	for place in one another/place; do \
		git clone --quiet --no-local --no-tags . "$$at/$$place"; \
		(cd "$$at/$$place" && go run ./$(RELEASE_SRC) -version $(REHEARSAL) -systems $(SYSTEMS) -helm "$$bin/helm" -kubectl "$$bin/kubectl"); \
	done; \
	diff "$$at/one/dist/SHA256SUMS" "$$at/another/place/dist/SHA256SUMS"; \
	cd "$$at/one/dist"; $(SHA256) -c SHA256SUMS >/dev/null; \
	tar -xzOf kubectl-wamp_linux_$$(go env GOARCH).tar.gz kubectl-wamp > "$$at/kubectl-wamp"; chmod +x "$$at/kubectl-wamp"; \
	"$$at/kubectl-wamp" version --client | grep -q '$(REHEARSAL)'; \
	tar -xzOf wamp_linux_$$(go env GOARCH).tar.gz wamp > "$$at/wamp"; chmod +x "$$at/wamp"; \
	"$$at/wamp" version | grep -q '$(REHEARSAL)'; \
	tar -xzOf wamp-router_linux_$$(go env GOARCH).tar.gz wamp-router > "$$at/wamp-router"; chmod +x "$$at/wamp-router"; \
	"$$at/wamp-router" version | grep -q '$(REHEARSAL)'; \
	"$$bin/helm" template wamp-operator wamp-operator-*.tgz | grep -q 'wamp-operator:$(REHEARSAL:v%=%)'; \
	if grep -nE 'wamp-(operator|router):[^"]*' install.yaml | grep -v '$(REHEARSAL:v%=%)' | grep image; then echo "install.yaml has images of another version"; exit 1; fi; \
	echo "two releases of one commit are the same"
	@$(WITH_KUBERNETES) at=$$(mktemp -d) && trap 'rm -rf "$$at"' EXIT && git clone --quiet --no-local --no-tags . "$$at" && \
	go test -C "$$at" -count=1 -timeout=1h ./$(RELEASE_SRC) -run TestRehearsal -args -rehearsal.programs
