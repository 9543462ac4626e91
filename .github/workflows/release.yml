# A tag vX.Y.Z makes a release of what `make release` makes of its commit. hack/release/README.md has the one-time steps.
name: release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]
permissions:
  contents: read
jobs:
  # A wrong tag or a known vulnerability fails here, and not after the gate.
  tag:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with:
        persist-credentials: false
    - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
      with:
        go-version: "1.27.x"
        check-latest: true
        cache: false
    - run: go run ./hack/release -check -version "$GITHUB_REF_NAME"
    - run: make vulncheck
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
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with:
        persist-credentials: false
    - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
      with:
        go-version: "1.27.x" # the newest patch; go.mod names the oldest
        check-latest: true
        cache: false # nothing that another run left goes into a release
    - run: make release VERSION="$GITHUB_REF_NAME"
    - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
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
    - uses: sigstore/cosign-installer@881c63bd87e38389154debd8331404ce7ca8a3ab # v4.1.4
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
      uses: actions/attest-build-provenance@4d101475d8b20a2381f78447822ac1eab6504dd8 # v4.2.2
      with:
        subject-name: ${{ steps.push.outputs.registry }}/wamp-operator
        subject-digest: ${{ steps.push.outputs.wamp-operator }}
        push-to-registry: true
        create-storage-record: false # needs an organization and a further permission
    - name: Attest the provenance of the router's image
      uses: actions/attest-build-provenance@4d101475d8b20a2381f78447822ac1eab6504dd8 # v4.2.2
      with:
        subject-name: ${{ steps.push.outputs.registry }}/wamp-router
        subject-digest: ${{ steps.push.outputs.wamp-router }}
        push-to-registry: true
        create-storage-record: false # needs an organization and a further permission
    - name: Attest the provenance of the files
      uses: actions/attest-build-provenance@4d101475d8b20a2381f78447822ac1eab6504dd8 # v4.2.2
      with:
        subject-path: dist/*
  publish:
    needs: [build]
    runs-on: ubuntu-24.04
    timeout-minutes: 70
    permissions:
      contents: write # the release and its files
    steps:
    - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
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
    - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
      with:
        name: dist
        path: dist
    - run: mkdir wheel && cp dist/*.whl wheel/
    - uses: pypa/gh-action-pypi-publish@7245906fb61fa33a13554f9d5fb856fe61758086 # v1.14.3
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
    - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
      with:
        name: dist
        path: dist
    - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
      with:
        node-version: "26"
    - name: Publish the package
      run: |
        channel=latest; case "$GITHUB_REF_NAME" in *-*) channel=next;; esac
        npm publish ./dist/wamp-service-*.tgz --access public --tag "$channel"
