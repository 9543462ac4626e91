##@ Search for faults

# make day SEEDS=20 FIRST=1 SETTINGS=production STEPS=switchover,routers PREVIOUS=routers DAY_FLAGS='-parallel 10 -keep'
# `bin/day -help` lists the steps and flags.
DAY = bin/day -python '$(OLDEST_PYTHON)' -seeds $(or $(SEEDS),1) -first $(FIRST) -settings '$(SETTINGS)' -previous '$(PREVIOUS)' $(DAY_FLAGS)

.PHONY: day-tools
day-tools: tested-programs $(SHOP_LIBRARIES)
	@cd test && go build -o $(ROOT)/bin/day ./day/cmd/day
	@cd test && go build -o $(ROOT)/bin/day-matrix ./day/cmd/day-matrix

.PHONY: day
day: day-tools ## Run the example shop through releases, edits and faults, and judge what its clients see (SEEDS=1 FIRST=1 STEPS= SETTINGS= PREVIOUS=)
	@$(DAY) -steps '$(STEPS)'

# make day-matrix CELLS='streams/*,*/drain' SEEDS=1 SETTINGS=declared MATRIX_FLAGS=-keep
CELLS ?= */*
MATRIX = bin/day-matrix -python '$(OLDEST_PYTHON)'

.PHONY: day-matrix
day-matrix: day-tools ## Measure each handover beside each kind of long work, and compare with the previous release (CELLS='*/*' SEEDS=3 FIRST=1 SETTINGS=)
	@$(MATRIX) -cells '$(CELLS)' -seeds $(or $(SEEDS),3) -first $(FIRST) -settings '$(SETTINGS)' $(MATRIX_FLAGS)

MATRIX_SAMPLE = calls-6/sigterm,calls-15/release,streams/switchover,import/drain,reopened/drain

# Both mostly wait, so they run side by side.
# Run a part of the day and of its matrix within four minutes, without judging how long take-overs take.
.PHONY: day-short
day-short: day-tools
	@$(MATRIX) -cells $(MATRIX_SAMPLE) -seeds 1 -parallel 2 -timed=false & matrix=$$!; \
		$(DAY) -steps add,canary,large,routers,switchover -timed=false; day=$$?; \
		wait $$matrix && exit $$day

test-day: $(if $(PKG)$(value RUN),,$(call at,gate long,day-short))
