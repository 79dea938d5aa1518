# Runs every part of the full suite each night; see docs/testing.md.
name: Full
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: write # for refs/passed/PART
jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        part: [gate, static, sanitizers, arm64, random, current-1, current-2, current-3, current-4, legacy-1, legacy-2, legacy-3,
               operator, manual, install, vm, fresh]
    uses: ./.github/workflows/part.yml
    with:
      part: ${{ matrix.part }}
      minutes: 90
      records: ${{ github.ref == 'refs/heads/main' }}
