# Runs the soak test, the coverage report, the fuzzer and the planted bugs each week.
# This workflow passes actionlint, but has never run on GitHub.
name: Weekly

on:
  schedule:
    - cron: "43 6 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    uses: ./.github/workflows/job.yml
    with:
      name: soak
      run: bash .ci/run install servers && npm run soak -- --minutes 60
      minutes: 100

  coverage:
    uses: ./.github/workflows/job.yml
    with:
      name: coverage
      run: bash .ci/run coverage
      minutes: 300

  fuzz:
    uses: ./.github/workflows/job.yml
    with:
      name: fuzz
      run: bash .ci/run install && npm run fuzz -- --seconds 300
      minutes: 120

  bugs:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - name: List the planted bugs
        id: list
        run: |
          names=$(node -p 'JSON.stringify(require("./test/system/planted/bugs.ts").bugs.map((bug) => bug.name))')
          echo "names=$names" >>"$GITHUB_OUTPUT"

  # One job for each bug: together they could exceed GitHub's limit of six hours for a job.
  planted:
    needs: bugs
    strategy:
      fail-fast: false
      max-parallel: 5
      matrix:
        bug: ${{ fromJSON(needs.bugs.outputs.names) }}
    uses: ./.github/workflows/job.yml
    with:
      name: ${{ matrix.bug }}
      run: bash .ci/run install servers && npm run planted -- ${{ matrix.bug }} --minutes 45
      minutes: 120
