/** Drills with backups. They share a container, because a node runs one backup at a time. */
import { minutes, seconds } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { container, fault, machine } from './guest-faults.ts'
import { intended } from './intended.ts'
import { NAME } from './ownership.ts'
import { addGuest, removeGuests } from './pool.ts'
import type { LiveDrill, Trial } from './trial.ts'

const guest = container('second')

/** No mail to the owner, and none of the node's defaults that would run a script or delete backups. */
export const vzdump = (vmids: string | number, storage: string): string =>
  `vzdump ${vmids} --storage ${storage} --compress zstd --remove 0 --script '' --notification-mode legacy-sendmail --mailto ''`

const isLocked = ({ vmid }: Trial): string => `grep -qx 'lock: backup' /etc/pve/lxc/${vmid}.conf`

/** Slow enough to be interrupted. Resolves once it writes its archive. */
const beginBackup = async (t: Trial): Promise<void> => {
  t.undo.push(() => t.target.holds(`systemctl stop ${NAME}-backup`))
  await t.sh(`systemd-run --collect --unit ${NAME}-backup ${vzdump(t.vmid, NAME)} --bwlimit 1000`)
  await t.untilNode(
    'the backup begins',
    `${isLocked(t)} && systemctl status ${NAME}-backup | grep -q ' tar cpf '`,
  )
}

/** The newest task is a backup that worked. */
const backedUp = async (t: Trial): Promise<void> => {
  const proof = `grep -m 1 ':vzdump:${t.vmid}:' /var/log/pve/tasks/active | grep -qE ' (OK|WARNINGS.*)$'`
  await t.repaired(proof, { title: /^Retry backup/ })
  await t.resolved()
}

export const backupDrills: LiveDrill[] = [
  fault('backup-fails', guest, async (t) => {
    await t.up()
    await t.cause(`! ${vzdump(t.vmid, await t.addSmallStorage('backup'))}`, 'end')
    await t.noticed('backup.failed', { says: /full|space/ })
    await backedUp(t)
  }),
  fault('backup-job-partly-fails', guest, async (t) => {
    const { vmid } = await addGuest(t.target, t.site, machine('backup'), t.takeVmid())
    t.undo.push(() => removeGuests(t.target, [vmid]))
    await t.up()
    await t.cause(`! ${vzdump(`${t.vmid} ${vmid}`, await t.addSmallStorage('backup'))}`, 'end')
    await t.noticed('backup.failed', { says: /full|space/ })
    await backedUp(t)
    const blamed = t.seen.incidents.some(
      (i) => i.object === `guest/${vmid}` && i.kind === 'backup.failed',
    )
    t.demand(!blamed, 'the guest whose backup worked has an incident')
  }),
  fault('backup-killed', guest, async (t) => {
    await t.up()
    await beginBackup(t)
    await t.cause(`systemctl kill --signal KILL ${NAME}-backup`)
    const killedAt = t.clock.now()
    const isOffered = async () =>
      (await t.child.html(paths.guest(t.vmid))).includes(paths.guestAction(t.vmid, 'unlock'))
    await t.until('Unlock is offered', isOffered, seconds(45))
    t.result.why = `Unlock offered after ${Math.round((t.clock.now() - killedAt) / 1000)} s`
    await t.noticed('guest.locked', { withinMs: minutes(5) - (t.clock.now() - killedAt) })
    await t.noticed('backup.failed')
    await t.repaired('true', { title: /^Unlock/ })
    await backedUp(t)
    t.demand(!(await t.target.holds(isLocked(t))), 'the guest is still locked')
  }),
  intended('backup-cancelled', guest, 'runs', async (t) => {
    await beginBackup(t)
    await t.sh(
      `pvesh delete /nodes/${t.target.node}/tasks/$(grep -m 1 -o '^[^ ]*:vzdump:${t.vmid}:[^ ]*' /var/log/pve/tasks/active)`,
    )
    await t.untilNode('the backup ends', `! systemctl is-active ${NAME}-backup`)
    // Long enough for a lock that is wrongly taken for stale.
    await t.pause(seconds(15))
  }),
  intended('backup-in-stop-mode', guest, 'runs', (t) =>
    t.sh(`${vzdump(t.vmid, NAME)} --mode stop`),
  ),
]
