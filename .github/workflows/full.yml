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
        part: [gate, static, sanitizers, random, integration-1, integration-2, integration-3, integration-4, legacy, operator,
               manual, arm64, install, vm, fresh]
    uses: ./.github/workflows/part.yml
    with:
      part: ${{ matrix.part }}
      minutes: 90
      records: ${{ github.ref == 'refs/heads/main' }}
