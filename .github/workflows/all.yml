# Runs each step and shard of `.ci/run --all` in its own job. The nightly and release workflows call it.
# This workflow passes actionlint, but has never run on GitHub.
name: All steps

on:
  workflow_call:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: List the steps
        id: list
        shell: bash
        run: |
          names=$(bash .ci/run --list | jq -Rnc '[inputs]')
          echo "names=$names" >>"$GITHUB_OUTPUT"

  step:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list.outputs.names) }}
    uses: ./.github/workflows/job.yml
    with:
      name: ${{ matrix.step }}
      run: bash .ci/run ${{ matrix.step }}
      minutes: 90
