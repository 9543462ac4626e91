# Builds the documentation site. MkDocs and Griffe come from conda-forge if micromamba is installed, and otherwise from PyPI.
# Mermaid, which draws the diagrams, comes from npm and is served with the pages.

MKDOCS_VERSION := 1.6.1
MATERIAL_VERSION := 9.7.6
GRIFFE_VERSION := 2.0.0
MKDOCS_PACKAGES := mkdocs==$(MKDOCS_VERSION) mkdocs-material==$(MATERIAL_VERSION) griffelib==$(GRIFFE_VERSION)
MKDOCS_ENV = $(CACHE)/mkdocs/$(MKDOCS_VERSION)-$(MATERIAL_VERSION)-$(GRIFFE_VERSION)
MKDOCS = NO_MKDOCS_2_WARNING=1 $(MKDOCS_ENV)/bin/python -m mkdocs

MERMAID_VERSION := 11.12.2
MERMAID_DIR = $(CACHE)/mermaid/$(MERMAID_VERSION)
MERMAID = $(MERMAID_DIR)/mermaid.min.js

tool/mermaid:
	@[ -e $(MERMAID) ] && exit 0; \
	mkdir -p $(MERMAID_DIR) && cd $(MERMAID_DIR) && npm pack --silent mermaid@$(MERMAID_VERSION) >/dev/null && \
		tar -xzf mermaid-$(MERMAID_VERSION).tgz --strip-components=2 package/dist/mermaid.min.js && rm mermaid-$(MERMAID_VERSION).tgz

tool/mkdocs:
	@[ -e $(MKDOCS_ENV)/installed ] && exit 0; \
	echo "Installing $(MKDOCS_PACKAGES) into" $(MKDOCS_ENV); \
	rm -rf $(MKDOCS_ENV) && \
	if command -v micromamba >/dev/null; then \
		micromamba create --quiet --yes --prefix $(MKDOCS_ENV) --override-channels --channel conda-forge python=3.12 $(MKDOCS_PACKAGES); \
	else \
		python3 -m venv $(MKDOCS_ENV) && $(MKDOCS_ENV)/bin/pip install --quiet $(MKDOCS_PACKAGES); \
	fi && \
	touch $(MKDOCS_ENV)/installed

TYPEDOC := hack/apidocs/node_modules/.package-lock.json

# write_package_reference writes python.md and javascript.md into bin/reference.
write_package_reference = mkdir -p bin/reference && \
	$(MKDOCS_ENV)/bin/python hack/apidocs/python.py >bin/reference/python.md && \
	node hack/apidocs/javascript.mjs >bin/reference/javascript.md

# Write docs/python.md and docs/javascript.md from the packages' docstrings and type declarations.
.PHONY: package-reference
package-reference: tool/mkdocs $(TYPEDOC)
	@$(write_package_reference)
	@cp bin/reference/*.md docs/

##@ Build and check

.PHONY: docs
docs: tool/mkdocs tool/mermaid $(TYPEDOC) ## Build the documentation into a site in bin/docs/site; fails on a broken link or a stale page; needs npm
	@$(write_package_reference)
	@for page in python.md javascript.md; do \
		diff -u docs/$$page bin/reference/$$page || { echo "docs/$$page is stale: run make package-reference"; exit 1; }; \
	done
	@go run ./hack/site -out bin/docs
	@cp $(MERMAID) hack/site/site.css hack/site/tables.js bin/docs/pages/
	@cp hack/site/hooks.py hack/site/ranking.js bin/docs/
	@$(MKDOCS) build --config-file bin/docs/mkdocs.yml

.PHONY: docs-serve
docs-serve: docs ## Build the site, and serve it at http://127.0.0.1:8000/
	@$(MKDOCS) serve --config-file bin/docs/mkdocs.yml
