name: ci
on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # release.yml
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true
jobs:
  # The gate. nightly.yml has the long runs.
  gate:
    name: .ci/run ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        part: [code, clients, operations, pods]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with:
        fetch-depth: 0 # tests build an earlier commit
        persist-credentials: false
    - uses: ./.github/actions/setup
      with:
        cache: ${{ matrix.part }}
    # Namespaces and system packages need root. sudo resets PATH and HOME. Ubuntu's Chromium is a snap.
    - name: .ci/run ${{ matrix.part }}
      shell: bash # with pipefail
      run: sudo env "PATH=$PATH" "HOME=$HOME" CHROMIUM=google-chrome .ci/run ${{ matrix.part }} 2>&1 | tee "$RUNNER_TEMP/gate.log"
    - name: Make the caches and logs readable for the runner
      if: always()
      run: sudo chown -R "$USER" ~/.cache . /tmp/day-* || true
    - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
      if: failure()
      with:
        name: gate-${{ matrix.part }}
        path: |
          ${{ runner.temp }}/gate.log
          bin/test-results
          /tmp/day-*
        retention-days: 14
  # The two commands of the README, as an ordinary user.
  laptop:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with:
        persist-credentials: false
    - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
      with:
        go-version: "1.27.x" # the newest patch; go.mod names the oldest
        check-latest: true
        cache-dependency-path: "**/go.sum"
    - run: make demo
    - run: make test
    - run: eval "$(make go-env)" && go vet ./...
