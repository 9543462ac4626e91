name: nightly
on:
  schedule:
  - cron: "23 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  nightly:
    name: make nightly PARTS=${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        part: [seeds, days, code, rounds, suites, pods, weekly]
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with:
        fetch-depth: 0 # tests build an earlier commit
        persist-credentials: false
    - uses: ./.github/actions/setup
      with:
        # The caches of the gate, since a repository has room for few.
        cache: ${{ (matrix.part == 'pods' || matrix.part == 'weekly') && 'pods' || matrix.part == 'suites' && 'clients' || 'code' }}
    # Namespaces and system packages need root. sudo resets PATH and HOME. Ubuntu's Chromium is a snap.
    - name: make nightly PARTS=${{ matrix.part }}
      shell: bash # with pipefail
      run: sudo env "PATH=$PATH" "HOME=$HOME" CHROMIUM=google-chrome make nightly PARTS=${{ matrix.part }} 2>&1 | tee "$RUNNER_TEMP/nightly.log"
    - name: Make the caches and logs readable for the runner
      if: always()
      run: sudo chown -R "$USER" ~/.cache . /tmp/day-* || true
    - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
      if: failure()
      with:
        name: nightly-${{ matrix.part }}
        path: |
          ${{ runner.temp }}/nightly.log
          bin/test-results
          /tmp/day-*
        retention-days: 14
  # make test-arm64 has only an emulator, which hides the state of TCP connections and keeps the host's memory ordering.
  arm64:
    name: make test-quick on arm64
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 30
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with:
        persist-credentials: false
    - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
      with:
        go-version: "1.27.x"
        check-latest: true
        cache: false
    - run: make test-quick
  # The other jobs take the dependencies from Debian and conda-forge, while users get any version that pyproject.toml permits.
  python:
    name: the Python package with the ${{ matrix.resolution }} dependencies from PyPI
    strategy:
      fail-fast: false
      matrix:
        include:
        - {resolution: highest, python: "3.14", more: pydantic multiprocess opentelemetry-sdk}
        - {resolution: lowest-direct, python: "3.10", more: multiprocess}
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    defaults:
      run:
        working-directory: clients/python
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with:
        persist-credentials: false
    - run: python3 -m venv "$RUNNER_TEMP/venv" && echo "$RUNNER_TEMP/venv/bin" >> "$GITHUB_PATH"
    - run: python -m pip install uv && uv venv --python ${{ matrix.python }}
    - run: uv pip install --resolution ${{ matrix.resolution }} --requirements pyproject.toml --extra orjson
    - run: uv pip install ${{ matrix.more }}
    # Autobahn's versions are years, so the package's upper bound would hide each new year's releases.
    - if: matrix.resolution == 'highest'
      run: uv pip install --upgrade autobahn
    - run: .venv/bin/python -B -m unittest
  # A release fails on a known vulnerability, and new ones are published without any commit here.
  vulncheck:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with:
        persist-credentials: false
    - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
      with:
        go-version: "1.27.x" # the newest patch, as in a release
        check-latest: true
        cache: false
    - run: make vulncheck
