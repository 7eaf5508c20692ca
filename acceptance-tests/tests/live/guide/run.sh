#!/usr/bin/env bash
# Follows "Run it on Docker" on real Talos nodes: docs/develop/testing.md
# This script prepares the host and restores it. `follow.sh` is the reader.
set -euo pipefail
cd "$(dirname "$0")/../../../.."
engine=$PWD/acceptance-tests/tools/docker-engine

fail() {
  echo "error: $*" >&2
  exit 2
}

((EUID == 0)) || fail 'The command starts its own Docker engine. Run it as root.'
for program in containerd dockerd ip iptables python3 slirp4netns; do
  command -v $program >/dev/null || fail "$program is missing. Run \`apt-get install docker.io iproute2 iptables python3 slirp4netns\`."
done
[ -z "${CA_FILE:-}" ] || [ -f "$CA_FILE" ] || fail "CA_FILE is \`$CA_FILE\`, which is not a file. Use an absolute path."
if [ -n "${FROM_COMMIT:-}" ]; then
  earlier=$(git rev-parse --verify --quiet "$FROM_COMMIT^{commit}") ||
    fail "FROM_COMMIT is \`$FROM_COMMIT\`, which is not a commit of this clone. Correct it, or fetch the history."
  [ "$earlier" != "$(git rev-parse HEAD)" ] || fail 'FROM_COMMIT is the checked-out commit, which upgrades nothing. Use an earlier one.'
fi

# Prints the kernel's settings outside of the network, without those that change by themselves.
kernel_settings() {
  find /proc/sys/{fs,kernel,vm} -type f -perm -u+rw -not -regex '.*\(last_pid\|next_id\|perf_.*\|refresh\|tainted\|cad_pid\)' \
    -exec grep --with-filename '' {} + 2>/dev/null | sort || true
}

# Cargo would mix up the crates of two checkouts in one target directory.
install_earlier_commit() {
  git clone --quiet --shared --no-checkout . "$work/earlier"
  git -C "$work/earlier" checkout --quiet --detach "$earlier"
  git -C "$work/earlier" remote set-url origin "$(git config --get remote.origin.url)"
  CARGO_TARGET_DIR=$PWD/.build/guide-target FROM=source "$work/earlier/scripts/install.sh"
}

clean_up() {
  "$engine/stop.sh" "$work/engine"
  [ -z "${uplink:-}" ] || kill "$uplink" 2>/dev/null || true
  kernel_settings | comm -23 "$work/kernel-settings" - | while IFS=: read -r file value; do
    if echo "$value" 2>/dev/null >"$file"; then
      echo "Restored $file to $value."
    else
      echo "warning: Only a reboot restores $file to $value." >&2
    fi
  done
  rm -rf "$work"
  # Otherwise, the caller's next build could not write these folders.
  [ -z "${SUDO_UID:-}" ] || chown -R "$SUDO_UID:${SUDO_GID:-}" .build "${CARGO_TARGET_DIR:-target}"
}

# A short path: that of a Unix socket is limited to 108 bytes.
work=$(mktemp -d /tmp/inferadb-guide-XXXXXX)
kernel_settings >"$work/kernel-settings"
trap clean_up EXIT

export ENGINE=$engine WORK=$work RESULTS=$PWD/.build/guide
rm -rf "$RESULTS"
mkdir -p "$RESULTS" "$work/bin" "$work/home"

# For a Flux CLI that is a script, .build/bin has a wrapper with the caller's PATH, which would hide the other tools from the plugin.
[ -L .build/bin/flux ] || ln -s "$(command -v flux)" "$work/bin/flux"
export PATH=$work/bin:$PWD/.build/bin:$PATH

# The reader has a new home, but the compiler keeps its own.
export CARGO_HOME=${CARGO_HOME:-$HOME/.cargo} RUSTUP_HOME=${RUSTUP_HOME:-$HOME/.rustup}
export HOME=$work/home DOCKER_HOST=unix://$work/engine/docker.sock
unset DOCKER_CONTEXT FLUXCD_PLUGINS INFERADB_HOME KUBECONFIG "${!XDG_@}"
if [ -n "${FROM_COMMIT:-}" ]; then
  install_earlier_commit
else
  acceptance-tests/tests/live/guide/install.sh
fi
printf 'install\t%d\n' $SECONDS >"$RESULTS/times.tsv"

if [ -n "${CA_FILE:-}" ]; then
  cat /etc/ssl/certs/ca-certificates.crt "$CA_FILE" >"$work/ca-certificates.crt"
  export GIT_SSL_CAINFO=$work/ca-certificates.crt SSL_CERT_FILE=$work/ca-certificates.crt
fi

# slirp4netns gives the engine a way out, without a link or a rule in the host's network.
"$engine/start.sh" "$work/engine"
mkfifo "$work/ready"
slirp4netns --configure --ready-fd 3 "$(cat "$work/engine/containerd.pid")" uplink 3>"$work/ready" >"$RESULTS/slirp4netns.log" 2>&1 &
uplink=$!
read -rn 1 <"$work/ready" || fail "slirp4netns did not start. See $RESULTS/slirp4netns.log."
echo 'nameserver 10.0.2.3' >"$work/resolv.conf"
"$engine/enter.sh" "$work/engine" mount --bind "$work/resolv.conf" /etc/resolv.conf

"$engine/enter.sh" "$work/engine" acceptance-tests/tests/live/guide/follow.sh
