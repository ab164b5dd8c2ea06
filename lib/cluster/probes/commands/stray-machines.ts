import { matches, probeCommand } from '../command.ts'

/**
 * Virtual machines that run on the node without a configuration there, so that Proxmox does not show them.
 * A machine that is arriving by migration looks the same for a moment.
 */
export const strayMachines = probeCommand<number[]>({
  program: 'ps',
  lines: /^(?:-id \d+ |[\w.~-]+)$/,
  script: `command -v ps >/dev/null || exit 3
ps -C kvm -o args= | grep -oE -- '-id [0-9]+ '
ls /etc/pve/qemu-server/`,
  parse(output) {
    const known = new Set(matches(output, /^(\d+)\.conf$/gm))
    return matches(output, /^-id (\d+)/gm)
      .filter((vmid) => !known.has(vmid))
      .map(Number)
  },
})
