name: Soak

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  soak:
    strategy:
      fail-fast: false
      matrix:
        targets: [soak-matrix, soak-random, soak-fuzz]
    uses: ./.github/workflows/level.yml
    with:
      targets: ${{ matrix.targets }}
      minutes: 360

  mutants:
    strategy:
      fail-fast: false
      matrix:
        part: [1/4, 2/4, 3/4, 4/4]
    uses: ./.github/workflows/level.yml
    with:
      targets: soak-mutants
      mutants: ${{ matrix.part }}
      minutes: 360
