name: Vulnerabilities

# Apart from CI, because a new report fails this check without any change to the code.
on:
  schedule:
    - cron: "43 5 * * *"
  pull_request:
    paths: [go.mod, go.sum]
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  govulncheck:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: golang/govulncheck-action@v1
        with:
          go-version-input: 1.27.x
          check-latest: true
          go-package: ./cmd/chant
