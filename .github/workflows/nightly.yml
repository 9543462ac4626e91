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
        part: [seeds, days, long, pods, weekly]
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    steps:
    - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      with:
        fetch-depth: 0 # tests build an earlier commit
        persist-credentials: false
    - uses: ./.github/actions/setup
      with:
        # The caches of the gate, since a repository has room for few.
        cache: ${{ (matrix.part == 'pods' || matrix.part == 'weekly') && 'pods' || 'code' }}
    # Namespaces and system packages need root. sudo resets PATH and HOME. Ubuntu's Chromium is a snap.
    - name: make nightly PARTS=${{ matrix.part }}
      shell: bash # with pipefail
      run: sudo env "PATH=$PATH" "HOME=$HOME" CHROMIUM=google-chrome make nightly PARTS=${{ matrix.part }} 2>&1 | tee "$RUNNER_TEMP/nightly.log"
    - name: Make the caches and logs readable for the runner
      if: always()
      run: sudo chown -R "$USER" ~/.cache . /tmp/day-* || true
    - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
      if: failure()
      with:
        name: nightly-${{ matrix.part }}
        path: |
          ${{ runner.temp }}/nightly.log
          bin/test-results
          /tmp/day-*
        retention-days: 14
