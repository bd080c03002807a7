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
          - steps: install types lint
          - steps: test
          - steps: guards-1
          - steps: guards-2
          - steps: wider-1
          - steps: wider-2
          - steps: wider-3
          - steps: all_seeds
          - steps: install postgres progress
          - steps: install postgres pairs
    uses: ./.github/workflows/job.yml
    with:
      name: ${{ matrix.steps }}
      run: bash .ci/run ${{ matrix.steps }}
