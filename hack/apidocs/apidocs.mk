# Generates the API reference, docs/api.md, from the doc comments in api/v1alpha1.

APIDOCS_SRC := $(patsubst %/,%,$(dir $(lastword $(MAKEFILE_LIST))))

# Write docs/api.md from the api types.
.PHONY: api-reference
api-reference: tool/crd-ref-docs
	@$(CRD_REF_DOCS) --source-path=api/v1alpha1 --config=$(APIDOCS_SRC)/config.yaml --templates-dir=$(APIDOCS_SRC)/templates \
		--renderer=markdown --output-path=docs/api.md --max-depth=20 2>&1 | { grep -v INFO || true; }
	@grep -q '^## WampCluster' docs/api.md || { echo "docs/api.md came out empty: the types in api/v1alpha1 do not compile"; exit 1; }
