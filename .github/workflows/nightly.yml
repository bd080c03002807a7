# Runs every step of .ci/run each night. This workflow passes actionlint, but has never run on GitHub.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/all.yml
