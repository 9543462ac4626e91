name: nightly
on:
  schedule:
  - cron: "23 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  GO: "1.26.x" # the newest patch; go.mod names the oldest
jobs:
  nightly:
    name: make nightly PARTS=${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        part: [seeds, days, long, pods]
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    steps:
    - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      with:
        fetch-depth: 0 # tests build an earlier commit
        persist-credentials: false
    - uses: actions/setup-go@d35c59abb061a4a6fb18e82ac0862c26744d6ab5 # v5.5.0
      with:
        go-version: ${{ env.GO }}
        check-latest: true
        cache: false # root has caches of its own
    - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
      with:
        node-version: "22"
    - name: Install micromamba
      run: |
        "$CONDA/bin/conda" create --yes --quiet --prefix "$RUNNER_TEMP/micromamba" --override-channels --channel conda-forge micromamba
        sudo ln -s "$RUNNER_TEMP/micromamba/bin/micromamba" /usr/local/bin
    # Namespaces and system packages need root. sudo resets PATH.
    - run: sudo env "PATH=$PATH" HOME=/root make nightly PARTS=${{ matrix.part }}
