# Runs the gate on every change; see docs/testing.md.
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  gate:
    uses: ./.github/workflows/part.yml
    with: { part: gate, minutes: 45 }
