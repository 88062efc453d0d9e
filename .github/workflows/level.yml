name: Level

on:
  workflow_call:
    inputs:
      targets:
        description: The make targets that .ci/run runs
        type: string
        required: true
      minutes:
        description: The time limit
        type: number
        default: 90
      mutants:
        description: The part of the mutants, such as 2/4
        type: string
        default: ""

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    # The tests need root, Debian's Chromium, and namespaces for the sandbox.
    container:
      image: golang:1.27-trixie
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the API is compared with the last release
          persist-credentials: false
      - name: Prepare the container
        run: |
          # git refuses another user's checkout, and tests do not read the system's safe.directory.
          chown -R root: "$GITHUB_WORKSPACE"
          # Tests create user namespaces as an ordinary user, which the runner's Ubuntu restricts.
          sysctl -e -w kernel.apparmor_restrict_unprivileged_userns=0
          apt-get update
          apt-get install -y --no-install-recommends bzip2
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # On the checkout's mount, conda links its packages instead of copying them, which saves 3 GB of the runner's 14.
      - run: CONDA_PKGS_DIRS="$GITHUB_WORKSPACE/.cache/conda" .ci/run ${{ inputs.targets }}
        env:
          MUTANTS_PART: ${{ inputs.mutants }}
