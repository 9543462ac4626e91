# The documentation as a site. MkDocs comes from conda-forge if micromamba is installed, and otherwise from PyPI.
# Mermaid, which draws the diagrams, comes from npm and is served with the pages.

MKDOCS_VERSION := 1.6.1
MATERIAL_VERSION := 9.7.6
MKDOCS_PACKAGES := mkdocs==$(MKDOCS_VERSION) mkdocs-material==$(MATERIAL_VERSION)
MKDOCS_ENV := $(WAMP_CACHE)/mkdocs/$(MKDOCS_VERSION)-$(MATERIAL_VERSION)
MKDOCS := NO_MKDOCS_2_WARNING=1 $(MKDOCS_ENV)/bin/mkdocs

MERMAID_VERSION := 11.12.2
MERMAID := $(WAMP_CACHE)/mermaid/$(MERMAID_VERSION)/mermaid.min.js

$(MERMAID):
	@mkdir -p $(@D)
	@cd $(@D) && npm pack --silent mermaid@$(MERMAID_VERSION) >/dev/null && \
		tar -xzf mermaid-$(MERMAID_VERSION).tgz --strip-components=2 package/dist/$(@F) && rm mermaid-$(MERMAID_VERSION).tgz

$(MKDOCS_ENV)/installed:
	@echo "Installing $(MKDOCS_PACKAGES) into $(MKDOCS_ENV)"
	@rm -rf $(MKDOCS_ENV)
	@if command -v micromamba >/dev/null; then \
		micromamba create --quiet --yes --prefix $(MKDOCS_ENV) --override-channels --channel conda-forge python=3.12 $(MKDOCS_PACKAGES); \
	else \
		python3 -m venv $(MKDOCS_ENV) && $(MKDOCS_ENV)/bin/pip install --quiet $(MKDOCS_PACKAGES); \
	fi
	@touch $@

##@ Build and check

.PHONY: docs
docs: $(MKDOCS_ENV)/installed $(MERMAID) ## Build the documentation into a site in bin/docs/site; fails on a broken link; needs npm
	@go run ./hack/site -out bin/docs
	@cp $(MERMAID) hack/site/tables.css bin/docs/pages/
	@$(MKDOCS) build --config-file bin/docs/mkdocs.yml

.PHONY: docs-serve
docs-serve: docs ## Build the site, and serve it at http://127.0.0.1:8000/
	@$(MKDOCS) serve --config-file bin/docs/mkdocs.yml
