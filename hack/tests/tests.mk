# Targets that repeat tests. Virtual time does not fix the order of goroutines or of maps, so one green run proves little.

##@ Tests

# The commit with which make test-repeat compares the tests, how often it runs each, and its time limit, such as 4m.
SINCE ?= $(shell sed -n 's/^[[:space:]]*Commit = "\(.*\)"/\1/p' test/released/previous/previous.go)
COUNT ?= 30
WITHIN ?= 0

# The tests of growth need a build of their own. Each test of a day or on pods takes minutes, and needs the whole machine.
NOT_REPEATED = $(GROWTH),./test/day/...,./test/e2e/...

.PHONY: test-repeat
test-repeat: ## Repeat each Go test that is new or changed since the previous release, and name those that ever fail (COUNT=30 WITHIN=4m PKG= RUN=)
	@go run ./hack/tests repeat -since '$(SINCE)' -count '$(COUNT)' -within '$(WITHIN)' -seed '$(FIRST)' -run '$(value RUN)' -exclude $(NOT_REPEATED) $(PKG)

IDLE ?= 5
BUSY ?= 5

# Run make test IDLE times, and then BUSY times beside a load that keeps every core busy.
.PHONY: test-rounds
test-rounds:
	@hack/rounds $(IDLE) $(BUSY)
