name: Set up the tests
description: Installs Go, Node.js and micromamba, and restores what earlier runs have built.
inputs:
  cache:
    description: The name of the cache. Jobs that build different things have different caches.
    required: true
runs:
  using: composite
  steps:
  - uses: actions/setup-go@d35c59abb061a4a6fb18e82ac0862c26744d6ab5 # v5.5.0
    id: go
    with:
      go-version: "1.26.x" # the newest patch; go.mod names the oldest
      check-latest: true
      cache: false # all jobs would share one cache
  - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
    with:
      node-version: "22"
  # The key changes with what is slow to build: dependencies, Kubernetes, tools and the previous release.
  - uses: actions/cache@5a3ec84eff668545956fd18022155c47e93e2684 # v4.2.3
    with:
      path: |
        ~/.cache/go-build
        ~/.cache/wamp-operator
      key: ${{ inputs.cache }}-${{ steps.go.outputs.go-version }}-${{ hashFiles('go.sum', 'test/go.sum', 'hack/**/go.sum', 'clients/clients.mk', 'hack/site/site.mk', 'test/previous/previous.go') }}
      restore-keys: ${{ inputs.cache }}-${{ steps.go.outputs.go-version }}-
  - name: Install micromamba
    shell: bash
    run: |
      "$CONDA/bin/conda" create --yes --quiet --prefix "$RUNNER_TEMP/micromamba" --override-channels --channel conda-forge micromamba
      sudo ln -s "$RUNNER_TEMP/micromamba/bin/micromamba" /usr/local/bin
