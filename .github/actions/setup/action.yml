name: Set up the tests
description: Installs Go, Node.js and micromamba, and restores what earlier runs have built.
inputs:
  cache:
    description: The name of the cache. Jobs that build different things have different caches.
    required: true
runs:
  using: composite
  steps:
  # The tests run PostgreSQL without root's privileges, from the cache. Other users cannot enter the runner's home.
  - name: Open the path to the cache
    shell: bash
    run: |
      mkdir -p ~/.cache
      chmod o+x "$HOME" ~/.cache
  # A runner is promised only 14 GB of disk, and the builds of Kubernetes, the tools and the previous release can fill that.
  - name: Remove unused SDKs
    shell: bash
    run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet /usr/local/.ghcup
  - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
    id: go
    with:
      go-version: "1.27.x" # the newest patch; go.mod names the oldest
      check-latest: true
      cache: false # all jobs would share one cache
  - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
    with:
      node-version: "26"
  # The key changes with what is slow to build: dependencies, Kubernetes, tools and the previous release.
  - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
    with:
      path: |
        ~/.cache/go-build
        ~/.cache/wamp-operator
      key: ${{ inputs.cache }}-${{ steps.go.outputs.go-version }}-${{ hashFiles('go.sum', 'test/go.sum', 'hack/**/go.sum', 'clients/clients.mk', 'hack/hack.mk', 'test/released/previous/previous.go') }}
      restore-keys: ${{ inputs.cache }}-${{ steps.go.outputs.go-version }}-
  - name: Install micromamba
    shell: bash
    run: |
      "$CONDA/bin/conda" create --yes --quiet --prefix "$RUNNER_TEMP/micromamba" --override-channels --channel conda-forge micromamba
      sudo ln -s "$RUNNER_TEMP/micromamba/bin/micromamba" /usr/local/bin
