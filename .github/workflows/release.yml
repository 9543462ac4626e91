# A tag vX.Y.Z makes a release of what `make release` makes of its commit.
name: release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]
permissions:
  contents: read
jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write # the release and its files
      packages: write # images and chart
      id-token: write # the identity that signs
      attestations: write # provenance
    steps:
    - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      with:
        persist-credentials: false
    - uses: actions/setup-go@d35c59abb061a4a6fb18e82ac0862c26744d6ab5 # v5.5.0
      with:
        go-version: "1.26.x" # the newest patch; go.mod names the oldest
        check-latest: true
        cache: false # nothing that another run left goes into a release
    - run: make vulncheck
    - run: make release VERSION="$GITHUB_REF_NAME"
    - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
      with:
        name: dist
        path: dist
        if-no-files-found: error
    # docker, helm, skopeo and gh come with the runner. The later steps read the credentials that docker keeps.
    - name: Log in to the registry
      env:
        TOKEN: ${{ github.token }}
      run: |
        echo "$TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
        echo "$TOKEN" | helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
    - name: Push the images and the chart
      id: push
      shell: bash # with pipefail
      run: |
        go run ./hack/release -push -out dist >> "$GITHUB_OUTPUT"
        helm push dist/wamp-operator-*.tgz oci://ghcr.io/wamp-operator/charts 2>&1 | tee "$RUNNER_TEMP/helm.log"
        echo "chart=$(sed -n 's/^Digest: //p' "$RUNNER_TEMP/helm.log")" >> "$GITHUB_OUTPUT"
    - uses: sigstore/cosign-installer@faadad0cce49287aee09b3a48701e75088a2c6ad # v4.0.0
    - name: Sign the images and the chart
      env:
        OPERATOR: ${{ steps.push.outputs.wamp-operator }}
        ROUTER: ${{ steps.push.outputs.wamp-router }}
        CHART: ${{ steps.push.outputs.chart }}
      run: |
        for reference in "wamp-operator@$OPERATOR" "wamp-router@$ROUTER" "charts/wamp-operator@$CHART"; do
          cosign sign --yes "ghcr.io/wamp-operator/$reference"
        done
    - name: Attest the provenance of the operator's image
      uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
      with:
        subject-name: ghcr.io/wamp-operator/wamp-operator
        subject-digest: ${{ steps.push.outputs.wamp-operator }}
        push-to-registry: true
    - name: Attest the provenance of the router's image
      uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
      with:
        subject-name: ghcr.io/wamp-operator/wamp-router
        subject-digest: ${{ steps.push.outputs.wamp-router }}
        push-to-registry: true
    - name: Attest the provenance of the files
      uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
      with:
        subject-path: dist/*
    # A package that is pushed for the first time is private, and GitHub has no API that changes it.
    - name: Check that everybody can pull them
      run: |
        private=0
        for package in wamp-operator wamp-router charts/wamp-operator; do
          if ! skopeo inspect --raw --no-creds "docker://ghcr.io/wamp-operator/$package:${GITHUB_REF_NAME#v}" >/dev/null; then
            echo "::error::ghcr.io/wamp-operator/$package is private: open https://github.com/orgs/wamp-operator/packages/container/${package//\//%2F}/settings, choose Change visibility, Public, and run this job again"
            private=1
          fi
        done
        exit $private
    - name: Publish the files
      env:
        GH_TOKEN: ${{ github.token }}
      run: |
        prerelease=; case "$GITHUB_REF_NAME" in *-*) prerelease=--prerelease;; esac
        gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes $prerelease dist/*
