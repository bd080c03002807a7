#!/usr/bin/env bash
# Installs what `npm run test:all` needs besides Node: on Debian as root, elsewhere install the packages yourself first.
# With --newest, it installs only the newest RabbitMQ and NATS, which TEST_RABBITMQ and TEST_NATS choose.
set -euo pipefail
cd "$(dirname "$0")/.."

case "$*" in
  "") parts=(confluent pubsub kafka) ;;
  --newest) parts=(rabbitmq nats) ;;
  *)
    echo "Usage: $0 [--newest]" >&2
    exit 2
    ;;
esac

# The compiler and the libraries are for Confluent's client, where npm cannot download a build of it.
packages=(pgbouncer pgpool2 postgresql-client rabbitmq-server nats-server prometheus chromium default-jre-headless maven
  g++ make python3 libssl-dev zlib1g-dev libzstd-dev libcurl4-openssl-dev libsasl2-dev)
if [ $# = 0 ] && [ "$(id -u)" = 0 ] && [ -x /usr/bin/apt-get ] && ! dpkg -s "${packages[@]}" >/dev/null 2>&1; then
  apt-get update -q
  # RUNLEVEL=1: the packages must not start their services.
  RUNLEVEL=1 DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "${packages[@]}"
fi

# What takes minutes to make is kept outside of the clone, for the next one.
kept=${XDG_CACHE_HOME:-$HOME/.cache}/transactional-inbox
mkdir -p "$kept" .cache
work=$(mktemp -d "$kept/XXXXXX")
trap 'rm -rf "$work"' EXIT

install_kafka() {
  if [ ! -d "$kept/kafka" ]; then
    mvn -q -B -f test/support/services/kafka.xml dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory="$work/kafka"
    mv "$work/kafka" "$kept/kafka"
  fi
  link kafka "$kept/kafka"
}

# A build of Confluent's client works with one version of Node's interface.
install_confluent() {
  local confluent version=1.11
  confluent=$kept/confluent-$version-$(node -p process.versions.modules)
  if ! (cd "$confluent" 2>/dev/null && node -e 'require("@confluentinc/kafka-javascript")' 2>/dev/null); then
    CKJS_LINKING=dynamic npm install --prefix "$work/confluent" --no-audit --no-fund @confluentinc/kafka-javascript@$version
    rm -rf "$confluent"
    mv "$work/confluent" "$confluent"
  fi
  link confluent "$confluent"
}

# Google's server for tests of Pub/Sub. Its name changes with its source.
install_pubsub() {
  local server=test/support/services/pubsub-server pubsub
  pubsub=$kept/pubsub-server-$(cat "$server"/{main.go,go.mod} | cksum | cut -d' ' -f1)
  if [ ! -x "$pubsub" ]; then
    needs go "The server for the tests of Pub/Sub needs Go 1.27 or later. Install it from https://go.dev/dl"
    (cd "$server" && go build -buildvcs=false -o "$work/pubsub-server" .)
    mv "$work/pubsub-server" "$pubsub"
  fi
  link pubsub-server "$pubsub"
}

# Debian 12 has no RabbitMQ 4. An environment of conda cannot be moved, so a file marks it as complete.
install_rabbitmq() {
  local version=4.2.5 rabbitmq
  rabbitmq=$kept/rabbitmq-$version
  if [ ! -f "$rabbitmq/installed" ]; then
    needs micromamba "RabbitMQ 4 comes from conda-forge, and needs micromamba. Install it from https://mamba.readthedocs.io"
    rm -rf "$rabbitmq"
    micromamba create -q -y -p "$rabbitmq" --override-channels -c conda-forge "rabbitmq-server=$version"
    touch "$rabbitmq/installed"
  fi
  link "rabbitmq-${version%%.*}" "$rabbitmq"
}

install_nats() {
  local version=2.15.4 nats
  nats=$kept/nats-$version
  if [ ! -d "$nats" ]; then
    needs go "The newest NATS needs Go 1.27 or later. Install it from https://go.dev/dl"
    GOBIN=$work/nats go install "github.com/nats-io/nats-server/v2@v$version"
    mv "$work/nats" "$nats"
  fi
  link "nats-${version%.*}" "$nats"
}

# Ends the installation of one part with this advice if a program is missing.
needs() {
  command -v "$1" >/dev/null && return
  echo "$2, and run this again." >&2
  exit 1
}

link() {
  rm -rf ".cache/$1"
  ln -s "$2" ".cache/$1"
}

# Side by side: some mostly download, and the others mostly compile.
installs=()
for part in "${parts[@]}"; do
  "install_$part" &
  installs+=($!)
done
code=0
for install in "${installs[@]}"; do wait "$install" || code=1; done
exit $code
