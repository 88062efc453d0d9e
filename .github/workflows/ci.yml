name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        targets: [format lint verify, tools test, tools e2e]
    uses: ./.github/workflows/level.yml
    with:
      targets: ${{ matrix.targets }}

  dist:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the version comes from the last tag
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x
          check-latest: true # as in govulncheck.yml, so that it checks the same standard library
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: make dist VERSION="$TAG" IMAGE="ghcr.io/${GITHUB_REPOSITORY,,}"
        env:
          TAG: ${{ github.ref_type == 'tag' && github.ref_name || '' }}
      - uses: actions/upload-artifact@v4
        with:
          name: dist
          path: dist
          if-no-files-found: error

  macos:
    needs: dist
    runs-on: macos-15
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          name: dist
          path: dist
      - name: Approve a plan with the archive
        run: |
          cd dist
          shasum -a 256 -c checksums.txt
          tar xf chant_*_darwin_arm64.tar.gz
          ../.ci/laptop "$PWD/chant"

  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: docker build -f .container/Containerfile -t chant .
      - run: docker run --rm chant version
      - run: docker run --rm --entrypoint sh chant -ec 'tofu version; terragrunt --version; conftest --version; kubectl version --client; ssh -V'
      - run: docker run --rm --entrypoint test chant -s /usr/share/doc/chant/THIRD_PARTY_NOTICES
