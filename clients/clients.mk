# The packages for Python and JavaScript, the contract suite, which also runs the Go client, and the example shop.

##@ Tests

# Debian has the oldest supported Autobahn|Python. The newest one and the linters come from conda-forge.
# cryptosign needs pynacl, base58 and ecdsa, and scram needs argon2 and passlib.
CLIENTS_CONDA := python=3.11 autobahn=25.12.2 pynacl base58 ecdsa argon2-cffi passlib ruff=0.16.9 mypy=2.3.0
# The package's other dependencies. Debian has only msgpack, so its Python tests the code for a platform without the others.
CLIENTS_CONDA += msgpack-python=1.2.3 orjson=3.12.0 pybase64=1.4.3 websockets=16.0
# The package's extras, and the frameworks in which the tests run it.
CLIENTS_CONDA += pydantic=2.14.1 opentelemetry-sdk=1.44.0 fastapi-core=0.136.3 httpx=0.28.1 pytest=9.1.1 flask=3.1.3 gunicorn=25.3.0 daphne=4.2.1
CLIENTS_CONDA += gevent=25.9.1 eventlet=0.40.4 django=5.2.9 psycopg=3.3.3 psycopg-pool=3.3.0 postgresql=18.6 uvicorn=0.54.0 multiprocess=0.70.19
CLIENTS_ENV = $(call conda_env,$(CLIENTS_CONDA))
CLIENTS_DEBIAN := python3-autobahn python3-msgpack python3-argon2 python3-nacl python3-passlib python3-pip python3-setuptools python3-wheel
# The tests read streams with requests, and through HAProxy.
CLIENTS_DEBIAN += python3-requests haproxy
# The manual has a recipe for Twisted. The conda environment gets Twisted with daphne.
CLIENTS_DEBIAN += python3-twisted
OLDEST_PYTHON ?= /usr/bin/python3
HAPROXY ?= $(or $(shell command -v haproxy),/usr/sbin/haproxy)
CLIENTS_MODULES := clients/node_modules/go.mod $(patsubst %,test/contract/%/node_modules/.package-lock.json,oldest express typescript5 quicktype)

PYTHON_SOURCES := clients/python/wamp_service clients/python/tests $(wildcard test/contract/programs/*.py) test/chaos/ledger/service.py examples/python \
	examples/shop/orders $(wildcard test/day/programs/*.py) test/bench/packages/worker.py test/interop/failover/callees.py
JAVASCRIPT_SOURCES := clients/javascript test/contract/programs test/contract/express test/chaos/ledger examples/javascript examples/shop/page examples/shop/front test/day/programs \
	test/bench/packages test/interop/failover
# The examples of the manual reuse names such as service.py, so mypy checks one folder at a time.
GUIDE_SOURCES := $(wildcard examples/tutorial examples/guides/*)
PYTHON_GUIDES := $(foreach folder,$(GUIDE_SOURCES),$(if $(wildcard $(folder)/*.py $(folder)/*/*.py),$(folder)))
PYTHON_SCRIPTS := hack/apidocs/python.py hack/site/hooks.py

NGINX := bin/bench/nginx

test-contract: clients-tools tested-programs $(call at,long,chromium $(NGINX) test/contract/frameworks/node_modules/.package-lock.json)
test-contract: SUITE_ENV = TEST_ROUTER=$(ROOT)/bin/wamp-router TEST_OLDEST_PYTHON='$(OLDEST_PYTHON)' \
	TEST_NEWEST_PYTHON=$(CLIENTS_ENV)/bin/python TEST_HAPROXY='$(HAPROXY)' TEST_NGINX=$(ROOT)/$(NGINX)
test-contract: SUITE_FLAGS = -timeout 1h $(call at,long,-parallel 6)

# Age three routers, the three clients and the page, and fail if anything still grows in the second half.
SOAKTIME ?= 30m
.PHONY: soak
soak: chromium
	@$(MAKE) --no-print-directory test-contract PKG=./test/contract RUN=TestSoak TESTFLAGS='-v -timeout 0 -artifacts -outputdir $$(ROOT)/bin -soak $(SOAKTIME)'

# Compare the CPU time of the packages and of wamp publish --lines with that of NATS's clients. Python's rows need nats-py,
# which may be in PYTHONPATH. BENCH holds flags, for example BENCH='-only ^Node.js -rounds 3'. Without any, bench-autobahn follows.
.PHONY: bench-clients
bench-clients: clients-tools bin/bench/nats-server test/bench/packages/node_modules/.package-lock.json
	@go build -ldflags '$(LDFLAGS)' -o $(BENCH_BIN)/ ./cmd/wamp-router ./cmd/wamp
	@cd test/bench && go build -o $(BENCH_BIN)/ ./packages
	@$(BENCH_BIN)/packages -python $(CLIENTS_ENV)/bin/python $(BENCH)
	@$(if $(BENCH),,$(MAKE) --no-print-directory bench-autobahn)

# Measure the CPU time of a small call with the packages and with bare Autobahn.
.PHONY: bench-autobahn
bench-autobahn:
	@$(MAKE) --no-print-directory test-contract PKG=./test/contract RUN=TestCost TESTFLAGS='-v -cost'

# Check that 5,000 procedures that a program adds cost at most 12 times the CPU time of 500, and that removed ones leave no memory.
.PHONY: bench-register
bench-register: clients-tools tested-programs
	go test $(CONFORMANCE)/goclient -run '^$$' -bench Register -benchtime 1x
	node clients/javascript/test/register.bench.js
	@bin/wamp-router dev --replicas 1 --listen 127.0.0.1:$(BENCH_PORT) >/dev/null 2>&1 & trap "kill $$!" EXIT; \
		cd clients/python && WAMP_ADDRESS=ws://127.0.0.1:$(BENCH_PORT)/ws $(CLIENTS_ENV)/bin/python -B -m tests.bench_registrations

# The port of the router that bench-register starts.
BENCH_PORT ?= 18080

# Python's tests take minutes, so each interpreter has a target, which make -j runs beside the other.
.PHONY: unittest-oldest unittest-newest
unittest-oldest: clients-tools
	cd clients/python && '$(OLDEST_PYTHON)' -B -m unittest

unittest-newest: clients-tools
	cd clients/python && $(CLIENTS_ENV)/bin/python -B -m unittest

.PHONY: test-clients
test-clients: unittest-oldest unittest-newest ## Run the unit tests of the Python and JavaScript packages; with LEVEL=long on more Pythons. Needs npm, and micromamba or conda
	cd examples/shop/orders && LEDGER=:memory: PYTHONPATH=$(ROOT)/clients/python $(CLIENTS_ENV)/bin/python -B -m unittest
	node --test --test-reporter=dot clients/javascript/test/*.test.js
	@rm -rf examples/shop/front/node_modules/wamp-service # an outdated copy
	@mkdir -p .cache/modules && ln -sfn $(ROOT)/clients/javascript .cache/modules/wamp-service
	NODE_PATH=$(ROOT)/.cache/modules node --test --test-reporter=dot examples/shop/front/*.test.js
ifeq ($(LEVEL),long)
	$(call test_python,$(PYTHON_CONDA_oldest))
	$(call test_python,$(PYTHON_CONDA_newest))
	@$(MAKE) --no-print-directory test-javascript-dependencies
endif

# Run the JavaScript package's tests with the oldest and the newest dependencies that it permits. The lock files hide both.
.PHONY: test-javascript-dependencies
test-javascript-dependencies: $(CLIENTS_MODULES)
	@cd clients/javascript && trap 'rm -rf node_modules' EXIT && \
	oldest=$$(node -p 'Object.entries(require("./package.json").dependencies).map(([name, range]) => name + "@" + range.match(/[\d.]+/)).join(" ")') && \
	for versions in "$$oldest" ""; do \
		rm -rf node_modules && \
		npm install --no-save --no-package-lock --ignore-scripts --no-audit --no-fund --loglevel=error $$versions && \
		grep -m1 '"version"' node_modules/@msgpack/msgpack/package.json node_modules/autobahn/package.json node_modules/ws/package.json && \
		node --test --test-reporter=dot test/*.test.js || exit; \
	done

# The oldest and the newest supported Python, with the oldest and the newest dependencies that conda-forge has for them.
PYTHON_CONDA_oldest := python=3.10 autobahn=24.4.2 msgpack-python=1.0.3 orjson=3.11.7 websockets=10.4 pydantic=2.13.3 multiprocess=0.70.19
PYTHON_CONDA_newest := python=3.14 autobahn=25.12.2 msgpack-python orjson=3.11.8 websockets=16.0 pydantic=2.13.5 multiprocess=0.70.19

# test_python runs the package's tests with the conda packages $(1), and those with child processes for each start method.
define test_python
	@$(call conda_install,$(1))
	cd clients/python && START_METHOD=spawn $(call conda_env,$(1))/bin/python -B -m unittest
	cd clients/python && START_METHOD=forkserver $(call conda_env,$(1))/bin/python -B -m unittest tests.test_start_methods
	cd clients/python && START_METHOD=fork $(call conda_env,$(1))/bin/python -B -m unittest tests.test_start_methods
endef

# Run Ruff, mypy, ESLint and tsc on the packages and the programs that use them, and on the manual's scripts.
.PHONY: lint-clients
lint-clients: clients-tools tool/mkdocs $(TYPEDOC)
	$(CLIENTS_ENV)/bin/ruff check --no-cache --config clients/python/pyproject.toml $(PYTHON_SOURCES) $(PYTHON_SCRIPTS) $(PYTHON_GUIDES)
	$(CLIENTS_ENV)/bin/ruff format --no-cache --diff --config clients/python/pyproject.toml $(PYTHON_SOURCES) $(PYTHON_SCRIPTS) $(PYTHON_GUIDES)
	$(CLIENTS_ENV)/bin/mypy --cache-dir $(CLIENTS_ENV)/mypy-cache --config-file clients/python/pyproject.toml $(filter-out test/chaos/%,$(PYTHON_SOURCES))
	for folder in $(PYTHON_GUIDES); do \
		$(CLIENTS_ENV)/bin/mypy --cache-dir $(CLIENTS_ENV)/mypy-cache --config-file clients/python/pyproject.toml clients/python/wamp_service $$folder || exit; \
	done
	$(CLIENTS_ENV)/bin/mypy --cache-dir $(MKDOCS_ENV)/mypy-cache --strict --follow-untyped-imports --python-executable $(MKDOCS_ENV)/bin/python $(PYTHON_SCRIPTS)
	clients/node_modules/.bin/eslint --config clients/eslint.config.js $(JAVASCRIPT_SOURCES) hack/apidocs hack/site 'examples/{tutorial,guides}/**/*.{js,mjs}'
	clients/node_modules/.bin/tsc --project clients
	clients/node_modules/.bin/tsc --project clients/tsconfig.guides.json
	clients/node_modules/.bin/tsc --project hack

# A package of npm has Go files, which ./... must not match.
clients/node_modules/go.mod: clients/node_modules/.package-lock.json
	@touch $@

.PHONY: clients-tools
clients-tools: $(CLIENTS_MODULES)
	@'$(OLDEST_PYTHON)' -c 'import setuptools, autobahn, msgpack, argon2, nacl, passlib, pip, wheel, requests, twisted' 2>/dev/null && [ -x '$(HAPROXY)' ] || \
		hack/apt-install $(CLIENTS_DEBIAN)
	@$(call conda_install,$(CLIENTS_CONDA))

# conda_env returns the folder of the environment with the packages $(1), and conda_install creates it once.
conda_env = $(CACHE)/clients/$(shell echo '$(1)' | cksum | cut -d ' ' -f 1)
conda_install = prefix=$(call conda_env,$(1)); [ -e "$$prefix/complete" ] && exit 0; \
	conda=$$(command -v micromamba || command -v conda) || { echo "Install micromamba or conda, for: $(1)"; exit 1; }; \
	echo "Installing from conda-forge: $(1)"; \
	rm -rf "$$prefix" && \
	"$$conda" create --quiet --yes --prefix "$$prefix" --override-channels --channel conda-forge $(1) && \
	touch "$$prefix/complete"

##@ Client packages

.PHONY: packages
packages: ## Make only the wheel and the npm archive of the client packages in dist/ (VERSION=v1.2.3)
	go run ./hack/packages -version '$(VERSION:v%=%)' -out $(call path_in,DIST)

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
shop-types: test/contract/typescript5/node_modules/.package-lock.json ## Generate the types of the shop's front from the descriptions of its services
	@for service in orders stock; do \
		test/contract/typescript5/node_modules/.bin/openapi-typescript examples/shop/$$service/openapi.json --default-non-nullable=false \
			--output examples/shop/front/generated/$$service.d.ts >/dev/null || exit; \
	done

# The linters of the client packages also check the front.
lint-clients: shop-types
