import { matches, probeCommand } from '../command.ts'

/**
 * Virtual machines that run on the node without a configuration there, so that Proxmox does not show them.
 * A machine that is arriving by migration looks the same for a moment. Proxmox, too, knows its machines
 * by the pid file in their arguments.
 */
export const strayMachines = probeCommand<number[]>({
  program: 'ps',
  lines: /^(?:qemu-server\/\d+\.pid|[\w.~-]+)$/,
  script: `command -v ps >/dev/null || exit 3
ps -eww -o args= | grep -E '^[^ ]*(kvm|qemu-system-[^ ]+) ' | grep -oE 'qemu-server/[0-9]+[.]pid'
ls /etc/pve/qemu-server/`,
  parse(output) {
    const known = new Set(matches(output, /^(\d+)\.conf$/gm))
    return matches(output, /^qemu-server\/(\d+)/gm)
      .filter((vmid) => !known.has(vmid))
      .map(Number)
  },
})
