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
  - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
    id: go
    with:
      go-version: "1.27.x" # the newest patch; go.mod names the oldest
      check-latest: true
      cache: false # all jobs would share one cache
  - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
    with:
      node-version: "26"
  # The key changes with what is slow to build: dependencies, Kubernetes, tools and the previous release.
  - uses: actions/cache@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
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
