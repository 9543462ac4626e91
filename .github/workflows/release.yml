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
    # skopeo, helm and gh come with the runner. --all copies every architecture, with the digests in IMAGES.
    - name: Push the images and the chart
      env:
        TOKEN: ${{ github.token }}
      run: |
        echo "$TOKEN" | skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
        for image in wamp-operator wamp-router; do
          skopeo copy --all --preserve-digests "oci-archive:dist/$image.oci.tar" "docker://ghcr.io/wamp-operator/$image:${GITHUB_REF_NAME#v}"
        done
        echo "$TOKEN" | helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
        helm push dist/wamp-operator-*.tgz oci://ghcr.io/wamp-operator/charts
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
