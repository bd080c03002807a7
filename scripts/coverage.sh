#!/usr/bin/env bash
# Reports which lines of src the tests reach, in .cache/coverage/report. It has no threshold, and fails only if a test or a tool fails.
# Each argument holds the arguments of one `npm test`: scripts/coverage.sh test/queue "--list guards --shard 1/2"
# The raw data of each process takes megabytes, so each run is summed up before the next begins.
set -euo pipefail
cd "$(dirname "$0")/.."

out=.cache/coverage
rm -rf $out
mkdir -p $out/runs
code=0
count=0
for run in "${@:-}"; do
  read -ra words <<<"$run"
  npx -y c8@10.1.3 --all --src src --include 'src/**/*.ts' --merge-async \
    --reporter json --reports-dir $out/raw node scripts/test.ts "${words[@]}" || code=1
  mv $out/raw/coverage-final.json "$out/runs/$((++count)).json"
  rm -rf $out/raw
done
npx -y nyc@17.1.0 report --temp-dir $out/runs --report-dir $out/report --reporter html --reporter text-summary
exit $code
