#!/usr/bin/env bash
# Runs a command in its own cgroup and namespaces, without a route out. All its processes and mounts end with it.
# Usage: isolate.sh COMMAND...
set -euo pipefail

if [[ $1 != --* ]]; then
  groups=()
  if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
    # Version 2 gives no controllers to the children of a cgroup that has processes.
    groups+=("/sys/fs/cgroup/traffic-$$")
  fi
  while IFS=: read -r _ name path; do
    [ -z "$name" ] || groups+=("/sys/fs/cgroup/${name#name=}${path%/}/traffic-$$")
  done </proc/self/cgroup
  scratch=$(mktemp -d)
  mkdir "${groups[@]}"
  trap 'rm -rf "$scratch"; find "${groups[@]}" -depth -type d -delete' EXIT
  TMPDIR=$scratch CGROUPS=${groups[*]} unshare --ipc --mount-proc --net --pid --uts --kill-child "$0" --enter "$@"
  exit
fi

if [ "$1" = --enter ]; then
  for group in $CGROUPS; do
    if [[ $group == */cpuset/* ]]; then cp "$group"/../cpuset.{cpus,mems} "$group"; fi
    echo $$ >"$group/cgroup.procs"
  done
  exec unshare --cgroup tini -- "$0" --inside "${@:2}"
fi

# New mounts show only the cgroups below ours.
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
  umount /sys/fs/cgroup
  mount -t cgroup2 cgroup2 /sys/fs/cgroup
  mkdir /sys/fs/cgroup/init
  for process in 1 $$; do echo "$process" >/sys/fs/cgroup/init/cgroup.procs; done
else
  umount --recursive /sys/fs/cgroup
  mount -t tmpfs tmpfs /sys/fs/cgroup
  while IFS=: read -r _ name _; do
    [ -n "$name" ] || continue
    mount --mkdir -t cgroup -o "${name/name=/none,name=}" cgroup "/sys/fs/cgroup/${name#name=}"
  done </proc/self/cgroup
fi

# The kubelet and containerd have fixed paths in these.
for directory in /run /var/lib /var/log; do mount -t tmpfs tmpfs "$directory"; done
# The kubelet would change these for the whole machine.
for setting in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_max{keys,bytes}; do
  cat "/proc/sys/$setting" >"/run/${setting##*/}"
  mount --bind "/run/${setting##*/}" "/proc/sys/$setting"
done
mount --make-rshared /

# The addresses that Docker gives to the host and to a node of dev. The bridge has no ports.
ip link set lo up
ip link add node up type bridge
ip address add 10.5.0.2/24 dev node
ip address add 10.5.0.1/24 dev node
ip route add default dev node
exec "${@:2}"
