# Runs the steps of .ci/run as parallel jobs. test/scripts/ci.test.ts checks that none is missing.
# This workflow passes actionlint, but has never run on GitHub.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  ci:
    strategy:
      fail-fast: false
      matrix:
        # A job that begins with `install` needs no brokers. For the others, .ci/run first runs `install` and `servers`.
        include:
          - { steps: install types lint, node: 20 }
          - { steps: test, node: 20 }
          - { steps: test, node: 24 }
          - { steps: guards-1, node: 20 }
          - { steps: guards-2, node: 20 }
          - { steps: wider-1, node: 20 }
          - { steps: wider-2, node: 20 }
          - { steps: wider-3, node: 20 }
          - { steps: all_seeds, node: 20 }
          - { steps: install postgres progress, node: 20 }
          - { steps: install postgres pairs, node: 20 }
    uses: ./.github/workflows/job.yml
    with:
      name: ${{ matrix.steps }}
      run: bash .ci/run ${{ matrix.steps }}
      node: ${{ matrix.node }}
