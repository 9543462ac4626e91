# Some versions are old on purpose, and are not listed here: test/manifests/oldest, test/interop and hack/kube/build.
version: 2
updates:
- package-ecosystem: gomod
  directories: [/, /test] # the module in test requires the main one, so they change together
  schedule: {interval: weekly}
  # Each version is a minimum for users of the Go client. So only security updates, which this limit exempts, are proposed.
  open-pull-requests-limit: 0
- package-ecosystem: gomod
  directory: /hack/tools
  schedule: {interval: monthly}
  groups:
    tools:
      patterns: ["*"]
- package-ecosystem: npm
  directory: /clients/javascript
  schedule: {interval: monthly}
  versioning-strategy: increase-if-necessary # keeps the oldest supported Autobahn
- package-ecosystem: docker
  directory: /
  schedule: {interval: monthly}
- package-ecosystem: github-actions
  directories: [/, /.github/actions/setup]
  schedule: {interval: monthly}
  groups:
    actions:
      patterns: ["*"]
