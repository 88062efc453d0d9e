version: 2
updates:
  - package-ecosystem: gomod
    directory: /
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    groups:
      go:
        patterns: ["*"]
    # A new major version has another import path, and may change chant's exported types.
    ignore:
      - dependency-name: "*"
        update-types: ["version-update:semver-major"]
      - dependency-name: github.com/bradleyfalzon/ghinstallation/v2

  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
    groups:
      actions:
        patterns: ["*"]

  - package-ecosystem: docker
    directory: /.container
    schedule: {interval: monthly}

  - package-ecosystem: npm
    directories: [/.tools/github-api, /.tools/gitlab-ci-local, /.tools/webhook-examples]
    schedule: {interval: monthly}
    groups:
      test-tools:
        patterns: ["*"]
