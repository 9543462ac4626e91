# The benchmark against nexus's router and nats-server.

BENCH_SRC := $(patsubst %/,%,$(dir $(lastword $(MAKEFILE_LIST))))
BENCH_BIN := $(ROOT)/bin/bench

# Flags for the benchmark, for example BENCH='-rounds 5 -only "8x16"'; -help lists them.
BENCH ?=

# nats-server is built with the modules of its own release, which are newer than the router's.
NATS_VERSION := v2.15.2
bin/bench/nats-server: $(BENCH_SRC)/bench.mk
	@GOBIN=$(BENCH_BIN) go install github.com/nats-io/nats-server/v2@$(NATS_VERSION)
	@touch $@

##@ Measurements

.PHONY: bench-build
bench-build: bin/bench/nats-server
	@go build -ldflags '$(LDFLAGS)' -o $(BENCH_BIN)/ ./cmd/wamp-router
	@cd $(BENCH_SRC) && go build -o $(BENCH_BIN)/ ./cmd/...

.PHONY: bench
bench: bench-build ## Compare speed with nexus, nats-server and HAProxy, in about 30 minutes (BENCH='-only "1x1" -rounds 5')
	@command -v haproxy >/dev/null || hack/apt-install haproxy || true
	@$(BENCH_BIN)/bench $(BENCH)

# nginx comes from its Debian package, which is unpacked and not installed.
bin/bench/nginx:
	@mkdir -p $(BENCH_BIN)/packages
	@command -v nginx >/dev/null || command -v apt-get >/dev/null || { echo "nginx is not in PATH, and there is no apt-get to get it"; exit 1; }
	@if command -v nginx >/dev/null; then ln -sf "$$(command -v nginx)" $@; else \
		cd $(BENCH_BIN)/packages && { apt-get download nginx >/dev/null 2>&1 || { apt-get update -qq && apt-get download nginx >/dev/null 2>&1; }; } && \
		dpkg-deb -x nginx_*.deb . && cp usr/sbin/nginx $(ROOT)/$@; fi

# Compare HTTP requests to a callee with those that nginx passes to a service.
.PHONY: bench-http
bench-http: bench-build bin/bench/nginx
	@$(BENCH_BIN)/bench -only '^http$$' $(BENCH)
