/** Where a real node counts the CPU time that Jarvis causes. */

/**
 * Control groups in which Jarvis causes work; `lxc` has the looks into containers. pvestatd is left
 * out: Jarvis never calls it, and it varies by more than the target.
 */
export const GROUPS = [
  ...['pveproxy', 'pvedaemon', 'pve-cluster', 'rrdcached', 'ssh', 'dbus', 'systemd-journald'].map(
    (name) => `system.slice/${name}.service`,
  ),
  ...['init.scope', 'user.slice', 'lxc', 'lxc.monitor'],
]

/** Prints a line for each group, with its microseconds. */
export const READ_CPU = `grep -h usage_usec ${GROUPS.map((group) => `/sys/fs/cgroup/${group}/cpu.stat`).join(' ')}`

export const sum = (values: number[]): number => values.reduce((a, b) => a + b, 0)
