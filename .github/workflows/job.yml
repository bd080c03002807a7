# Runs one command in a full checkout on Debian 12, with caches. The other workflows call it.
# This workflow passes actionlint, but has never run on GitHub.
name: Job

on:
  workflow_call:
    inputs:
      name:
        description: The name of the job and of its logs
        type: string
        required: true
      run:
        description: The shell command
        type: string
        required: true
      minutes:
        description: The time limit
        type: number
        default: 40

permissions:
  contents: read

jobs:
  job:
    name: ${{ inputs.name }}
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.minutes }}
    container:
      # Debian 12, as root.
      image: node:26-bookworm
      # Tests kill processes, and wait until those are gone. PostgreSQL needs more than Docker's 64 MB of shared memory.
      options: --init --shm-size 1g
    steps:
      - uses: actions/checkout@v5
        with:
          # Tests build the earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      # For the test server of Pub/Sub.
      - uses: actions/setup-go@v6
        with:
          go-version-file: test/support/services/pubsub-server/go.mod
          cache: false
      # For RabbitMQ 4.
      - uses: mamba-org/setup-micromamba@v2
        if: inputs.name == 'newest'
        with:
          init-shell: none
      - name: Cache npm's downloads
        uses: actions/cache@v5
        with:
          path: ~/.npm
          key: npm-${{ hashFiles('package-lock.json') }}
          restore-keys: npm-
      # No restore-keys: install-brokers.sh would keep an outdated Kafka if it found one.
      - name: Cache the brokers and their clients
        uses: actions/cache@v5
        with:
          path: ~/.cache/transactional-inbox
          key: brokers-node-26-${{ hashFiles('scripts/install-brokers.sh', 'test/support/services/kafka.xml', 'test/support/services/pubsub-server/*') }}
      - name: Let root read the checkout
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Run
        env:
          COMMAND: ${{ inputs.run }}
        run: bash -ec "$COMMAND"
      - name: Upload the logs
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: ${{ inputs.name }} (attempt ${{ github.run_attempt }})
          path: |
            .cache/pairs/*.log
            .cache/planted/*.log
            .cache/soak.log
            .cache/standstills/*.json
          include-hidden-files: true
          if-no-files-found: ignore
          retention-days: 14
      - name: Upload the coverage report
        if: ${{ !cancelled() && inputs.name == 'coverage' }}
        uses: actions/upload-artifact@v6
        with:
          name: coverage report (attempt ${{ github.run_attempt }})
          path: .cache/coverage/report
          include-hidden-files: true
          if-no-files-found: error
          retention-days: 30
