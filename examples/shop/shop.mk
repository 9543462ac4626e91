##@ Examples

.PHONY: shop
shop: tested-programs python-client ## Run the example shop on three routers, without Kubernetes
	@rm -rf examples/shop/front/node_modules/wamp-service # npm would keep an outdated copy
	@cd examples/shop/front && npm install --no-package-lock --ignore-scripts --no-audit --no-fund --loglevel=error
	@python=$$(/usr/bin/python3 -c 'import autobahn' 2>/dev/null && echo /usr/bin/python3 || echo python3); \
		PATH=$(ROOT)/bin:$$PATH PYTHON=$$python PYTHONPATH=$(ROOT)/clients/python examples/shop/run.sh

# Serve the web page of the running shop.
.PHONY: shop-page
shop-page:
	@rm -rf examples/shop/page/node_modules/wamp-service examples/shop/page/node_modules/.vite # outdated copies
	@cd examples/shop/page && npm install --no-package-lock --ignore-scripts --no-audit --no-fund --loglevel=error && npm run dev

.PHONY: shop-types
shop-types: clients/node_modules/.package-lock.json ## Generate the types of the shop's front from the descriptions of its services
	@for service in orders stock; do \
		clients/node_modules/.bin/openapi-typescript examples/shop/$$service/openapi.json --default-non-nullable=false \
			--output examples/shop/front/generated/$$service.d.ts >/dev/null || exit; \
	done

# The linters of the client packages also check the front.
lint-clients: shop-types
