# A tag vX.Y.Z makes a release of what `make release` makes of its commit. docs/publishing.md has the one-time steps.
name: release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]
permissions:
  contents: read
jobs:
  # A wrong tag fails here, and not after the gate.
  tag:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
    - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
      with:
        persist-credentials: false
    - uses: actions/setup-go@d35c59abb061a4a6fb18e82ac0862c26744d6ab5 # v5.5.0
      with:
        go-version: "1.26.x"
        cache: false
    - run: go run ./hack/release -check -version "$GITHUB_REF_NAME"
  gate:
    needs: [tag]
    uses: ./.github/workflows/ci.yml
  build:
    needs: [gate]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    outputs:
      registry: ${{ steps.push.outputs.registry }}
    permissions:
      contents: read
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
        overwrite: true # when the job runs again
    # docker, helm, skopeo and gh come with the runner. The later steps read the credentials that docker keeps.
    - name: Log in to the registry
      env:
        TOKEN: ${{ github.token }}
      run: |
        echo "$TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
        echo "$TOKEN" | helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
    - name: Push the images and the chart
      id: push
      run: go run ./hack/release -push -out dist >> "$GITHUB_OUTPUT"
    - uses: sigstore/cosign-installer@faadad0cce49287aee09b3a48701e75088a2c6ad # v4.0.0
    - name: Sign the images and the chart
      env:
        REGISTRY: ${{ steps.push.outputs.registry }}
        OPERATOR: ${{ steps.push.outputs.wamp-operator }}
        ROUTER: ${{ steps.push.outputs.wamp-router }}
        CHART: ${{ steps.push.outputs.chart }}
      run: |
        for reference in "wamp-operator@$OPERATOR" "wamp-router@$ROUTER" "charts/wamp-operator@$CHART"; do
          cosign sign --yes "$REGISTRY/$reference"
        done
    - name: Attest the provenance of the operator's image
      uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
      with:
        subject-name: ${{ steps.push.outputs.registry }}/wamp-operator
        subject-digest: ${{ steps.push.outputs.wamp-operator }}
        push-to-registry: true
    - name: Attest the provenance of the router's image
      uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
      with:
        subject-name: ${{ steps.push.outputs.registry }}/wamp-router
        subject-digest: ${{ steps.push.outputs.wamp-router }}
        push-to-registry: true
    - name: Attest the provenance of the files
      uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
      with:
        subject-path: dist/*
  publish:
    needs: [build]
    runs-on: ubuntu-24.04
    timeout-minutes: 70
    permissions:
      contents: write # the release and its files
    steps:
    - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
      with:
        name: dist
        path: dist
    # A package that is pushed for the first time may be private, and GitHub has no API that changes it.
    - name: Wait until everybody can pull the images and the chart
      env:
        REGISTRY: ${{ needs.build.outputs.registry }}
      run: |
        for minute in $(seq 60); do
          private=
          for package in wamp-operator wamp-router charts/wamp-operator; do
            skopeo inspect --raw --no-creds "docker://$REGISTRY/$package:${GITHUB_REF_NAME#v}" >/dev/null 2>&1 && continue
            private="$private $package"
            if [ "$minute" = 1 ]; then
              echo "::warning::$REGISTRY/$package is private: open https://github.com/$GITHUB_REPOSITORY/pkgs/container/${package//\//%2F}, and choose Package settings, Change visibility, Public"
            fi
          done
          [ -n "$private" ] || exit 0
          sleep 60
        done
        echo "::error::These packages are still private:$private. Make them public, and run this job again"
        exit 1
    - name: Publish the files
      env:
        GH_TOKEN: ${{ github.token }}
      run: |
        prerelease=; case "$GITHUB_REF_NAME" in *-*) prerelease=--prerelease;; esac
        gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --notes-file dist/NOTES.md $prerelease dist/*
  pypi:
    needs: [publish]
    if: vars.PUBLISH_PYPI == 'true'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: pypi
    permissions:
      id-token: write # the identity that PyPI trusts
    steps:
    - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
      with:
        name: dist
        path: dist
    - run: mkdir wheel && cp dist/*.whl wheel/
    - uses: pypa/gh-action-pypi-publish@ed0c53931b1dc9bd32cbe73a98c7f6766f8a527e # v1.13.0
      with:
        packages-dir: wheel
  npm:
    needs: [publish]
    if: vars.PUBLISH_NPM == 'true'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: npm
    permissions:
      id-token: write # the identity that npm trusts
    steps:
    - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
      with:
        name: dist
        path: dist
    - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
      with:
        node-version: 24 # trusted publishing needs npm 11.5.1
    - name: Publish the package
      run: |
        channel=latest; case "$GITHUB_REF_NAME" in *-*) channel=next;; esac
        npm publish ./dist/wamp-service-*.tgz --access public --tag "$channel"
