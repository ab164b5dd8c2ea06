/** A migration to a thin pool that is nearly full. Each node gets a small pool in a file for it. */
import { minutes } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { addRunning, runs, runsElsewhere } from './cluster-drill.ts'
import { container } from './guest-faults.ts'
import { request } from './jobs.ts'
import { FOLDER, THIN } from './ownership.ts'
import { removeThinPools, THIN_FILE } from './pool.ts'
import type { Trial } from './trial.ts'

/** Room for the disk of a container and the reserve. */
const POOL_MIB = 1200

const addThinPools = async (t: Trial): Promise<void> => {
  const nodes = [t.target.node, ...t.site.otherNodes]
  const storage = { storage: THIN, type: 'lvmthin', vgname: THIN, thinpool: 'data' }
  t.undo.push(() => removeThinPools(t.target))
  // First, because a killed run finds its pools by this entry.
  await t.target.write('post', '/storage', { ...storage, nodes: nodes.join(), disable: 1 })
  const script = `mkdir -p ${FOLDER}; truncate -s ${POOL_MIB + 100}M ${THIN_FILE}
    vgcreate ${THIN} $(losetup --find --show ${THIN_FILE})
    lvcreate --thinpool data --size ${POOL_MIB}M ${THIN}`
  await Promise.all(nodes.map((node) => t.target.sh(script, { node })))
  await t.target.write('put', `/storage/${THIN}`, { disable: 0 })
}

const fill = (t: Trial, node: string, mib: number): Promise<string> =>
  t.target.sh(
    `lvcreate --thin --virtualsize ${mib}M --name filler ${THIN}/data
    dd if=/dev/zero of=/dev/${THIN}/filler bs=1M count=${mib} oflag=direct`,
    { node },
  )

export const nearlyFullPool = async (t: Trial): Promise<void> => {
  const { node } = t.target
  const { otherNodes } = t.site
  const target = otherNodes[0]!
  await addThinPools(t)
  const guest = await addRunning(t, { ...container('thin'), storage: THIN })
  const { vmid } = guest
  await Promise.all(otherNodes.map((other) => fill(t, other, 0.9 * POOL_MIB)))

  const migrate = (): Promise<number | undefined> => request(t, 'guest_migrate', { vmid, target })
  const refusal = String(await migrate().catch(String))
  t.demand(refusal.includes(`${THIN} on ${target} has room for`), `guest_migrate: ${refusal}`)
  const approval = (await request(t, 'node_rolling_reboot', { nodes: [node], migrate: true }))!
  const card = await t.child.html(paths.approval(approval))
  await t.child.html(paths.approvalDeny(approval), {})
  const stays = `${vmid} goes down with ${node}: its disks need up to`
  t.demand(card.includes(stays), 'the approval of a reboot does not say that the guest stays')
  await t.sh(runs(guest))

  const percent = await t.sh(`lvs --noheadings -o data_percent ${THIN}/data`)
  const mib = Math.round((0.97 - Number(percent) / 100) * POOL_MIB)
  await t.cause(() => fill(t, node, mib), 'end')
  await t.noticed('storage.full', { on: [`storage/${node}/${THIN}`], withinMs: minutes(5) })
  await t.alerted()

  for (const one of [node, target]) await t.target.sh(`lvremove -y ${THIN}/filler`, { node: one })
  const asked = await migrate()
  if (asked) await t.child.approve(asked)
  const hasMoved = (): Promise<boolean> => t.pause(2000).then(() => runsElsewhere(t, guest))
  await t.until('with room, the guest migrates', hasMoved, minutes(10))
  await t.resolved(minutes(5))
}
