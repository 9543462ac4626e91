# Targets of the operator: generated code and manifests, the chart, and its tests.

OPERATOR_MK_DIR := $(patsubst %/,%,$(dir $(lastword $(MAKEFILE_LIST))))

include $(OPERATOR_MK_DIR)/apidocs/apidocs.mk
include $(OPERATOR_MK_DIR)/release/release.mk
include $(OPERATOR_MK_DIR)/site/site.mk

CRD_DIR := config/crd
CHART_DIR := charts/wamp-operator

##@ Generated files

.PHONY: generate-all
generate-all: generate manifests api-reference ## Generate code, CRDs, roles and the API reference, after a change in api/ or values.yaml

# Generate deep copies and apply configurations from the api types.
.PHONY: generate
generate: tool/controller-gen
	@$(CONTROLLER_GEN) object paths=./api/...
	@$(CONTROLLER_GEN) applyconfiguration paths=./api/...

# Generate CRDs and roles, for kustomize and for the chart.
.PHONY: manifests
manifests: tool/controller-gen tool/helm-docs
	@$(CONTROLLER_GEN) crd paths=./api/... output:crd:dir=$(CRD_DIR)
	@$(CONTROLLER_GEN) rbac:roleName=wamp-operator paths=./controllers/... output:rbac:dir=config/rbac
	@mkdir -p $(CHART_DIR)/files/crds
	@rm -f $(CHART_DIR)/files/crds/*.yaml
	@cp $(CRD_DIR)/wamp-operator.io_*.yaml $(CHART_DIR)/files/crds/
	@sed -n '/^rules:/,$$p' config/rbac/role.yaml | tail -n +2 > $(CHART_DIR)/files/rules.yaml
	@{ printf 'apiVersion: monitoring.coreos.com/v1\nkind: PrometheusRule\nmetadata:\n  name: wamp-operator\nspec:\n'; \
		sed -n '/^groups:/,$$p' $(CHART_DIR)/files/alerts.yaml | sed 's/^\(.\)/  \1/'; } > config/prometheus/prometheusrule.yaml
	@cp $(CHART_DIR)/files/dashboard.json config/grafana/wamp-operator.json
	@# helm-docs exits with 0 even after an error, so treat any output as a failure.
	@! $(HELM_DOCS) --chart-search-root $(CHART_DIR) --sort-values-order file --log-level warning 2>&1 | grep .

GENERATED := api $(CRD_DIR) config/rbac config/prometheus config/grafana $(CHART_DIR)/files $(CHART_DIR)/README.md docs/api.md

# Regenerate the generated files, and fail if any of them was out of date.
.PHONY: check-generated
check-generated:
	@before=$$(find $(GENERATED) -type f | sort | xargs $(SHA256)); \
	$(MAKE) --no-print-directory -f $(firstword $(MAKEFILE_LIST)) generate-all || exit 1; \
	after=$$(find $(GENERATED) -type f | sort | xargs $(SHA256)); \
	if [ "$$before" != "$$after" ]; then \
		echo "generated files were out of date; they are right now: commit them"; exit 1; \
	fi

##@ Tests

# Test the repair and scaling of randomly generated clusters against the real kube-scheduler and kube-controller-manager.
.PHONY: test-placement
test-placement: MORE_PROGRAMS := kube-scheduler kube-controller-manager
test-placement: kube-tool
	@$(WITH_KUBERNETES) WAMP_SCHEDULER=1 TEST_TARGET=$@ $(LEVEL_ENV) $(GO_TEST) ./controllers/envtest -run TestWithScheduler $(CHOICE)

##@ Install into your cluster, and remove

# Like deploy, these targets use kubectl's current context.
KUBECTL ?= kubectl

# CRDs that belong to no Helm release are marked as part of the release that make deploy installs. Helm would refuse them otherwise.
.PHONY: install
install: ## Install the CRDs into kubectl's current cluster
	$(KUBECTL) apply --server-side --force-conflicts --field-manager=helm -k $(CRD_DIR)
	@owners=$$($(KUBECTL) get -k $(CRD_DIR) -o 'jsonpath={range .items[*]}crd/{.metadata.name} {.metadata.annotations.meta\.helm\.sh/release-name}{"\n"}{end}') || exit 1; \
	unowned=$$(echo "$$owners" | awk 'NF == 1'); \
	[ -n "$$unowned" ] || exit 0; \
	$(KUBECTL) label --overwrite $$unowned app.kubernetes.io/managed-by=Helm >/dev/null && \
	$(KUBECTL) annotate --overwrite $$unowned meta.helm.sh/release-name=wamp-operator meta.helm.sh/release-namespace='$(NAMESPACE)' >/dev/null

.PHONY: uninstall
uninstall: ## Remove the CRDs from kubectl's current cluster, and with them all WampClusters and their routers
	$(KUBECTL) delete --ignore-not-found -k $(CRD_DIR)

# Like deploy, undeploy gets helm if the machine has none.
.PHONY: undeploy
undeploy: kube-tool ## Remove the operator that deploy has installed (NAMESPACE=); CRDs and routers stay
	@helm=$$(command -v '$(or $(HELM),helm)') || helm=$$($(KUBE) binaries helm)/helm || exit 1; \
	"$$helm" uninstall wamp-operator --namespace '$(NAMESPACE)' --ignore-not-found --wait
