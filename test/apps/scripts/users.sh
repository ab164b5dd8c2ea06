# shellcheck shell=sh
# Makes a user namespace like that of an unprivileged container, whose root has no power over the kernel.
# The arguments name more namespaces. The process $holder keeps them until this shell ends.
open_users() {
  setpriv --pdeathsig KILL unshare --user "$@" sleep infinity >/dev/null &
  holder=$!
  while [ "$(readlink /proc/$holder/ns/user)" = "$(readlink /proc/self/ns/user)" ]; do sleep 0.01; done
  echo '0 100000 65536' >/proc/$holder/uid_map
  echo '0 100000 65536' >/proc/$holder/gid_map
}
