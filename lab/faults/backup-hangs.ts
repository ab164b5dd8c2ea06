/** A backup whose log stops, while its task runs on and keeps the guest locked. */
import type { Task } from '../proxmox/tasks.ts'
import type { FaultOptions, FaultSwitch, Finders } from './targets.ts'

export const backupHangs = ({ tasks }: FaultOptions, { guest, vmids }: Finders): FaultSwitch => {
  let task: Task | undefined
  return {
    title: 'A backup stops at its snapshot, and the guest stays locked. Reported after 30 minutes.',
    targets: () => vmids().sort((a, b) => Number(b === '103') - Number(a === '103')),
    check: guest,
    on(id) {
      const found = guest(id)
      const upid = tasks().start({
        ...{ node: found.node, type: 'vzdump', id, authid: 'root@pam' },
        run: (work) =>
          work.marked(found, 'backup', async () => {
            work.log(`INFO: Starting Backup of VM ${id} (${found.kind})`)
            work.log(
              found.kind === 'qemu'
                ? "INFO: issuing guest-agent 'fs-freeze' command"
                : "INFO: create storage snapshot 'vzdump'",
            )
            await work.hang()
          }),
      })
      task = tasks().find(upid)
    },
    off: () => task?.stop('received interrupt'),
    holds: () => task?.status === undefined,
  }
}
