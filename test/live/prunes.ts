/** Prunes of the backups of a container. */
import { seconds } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { vzdump } from './backups.ts'
import { container, fault } from './guest-faults.ts'
import { request } from './jobs.ts'
import { NAME } from './ownership.ts'
import { folderOf } from './pool.ts'
import type { LiveDrill, Trial } from './trial.ts'

const BACKUPS = 10
const KEEP_LAST = 2

type Outcome = { is: string; text: string }

const prefixOf = ({ vmid }: Trial): string => `${folderOf(NAME)}/dump/vzdump-lxc-${vmid}-`

/** The oldest first. */
const listFiles = async (t: Trial): Promise<string[]> =>
  (await t.sh(`ls ${prefixOf(t)}*.zst || true`)).split('\n').filter(Boolean)

/**
 * Makes one backup, protects it, and links it under the names of the following seconds: Proxmox takes
 * the time of a backup from its name. Returns the files that a prune must leave.
 */
const makeBackups = async (t: Trial): Promise<string[]> => {
  const prefix = prefixOf(t)
  t.undo.push(() => t.target.sh(`rm -f ${prefix}*`))
  await t.down()
  await t.sh(vzdump(t.vmid, NAME))
  await t.sh(`first=$(ls ${prefix}*.zst)
    began=$(date +%s -d "$(echo "\${first#${prefix}}" | cut -c -19 | sed 's/-/ /; s/_/:/3g; s/_/-/g')")
    for i in $(seq ${BACKUPS - 1}); do ln $first ${prefix}$(date -d @$((began + i)) +%Y_%m_%d-%H_%M_%S).tar.zst; done
    touch $first.protected`)
  // No backup may lie in the future.
  await t.pause(seconds(BACKUPS))
  const files = await listFiles(t)
  t.demand(files.length === BACKUPS, `the drill has made ${files.length} backups`)
  return [files[0]!, ...files.slice(-KEEP_LAST)]
}

/** Returns the id of the approval. */
const askForPrune = async (t: Trial): Promise<number> => {
  const args = { vmid: t.vmid, storage: NAME, keep: { last: KEEP_LAST } }
  const approval = await request(t, 'backup_prune', args)
  if (!approval) throw new Error('the prune asked for no approval')
  return approval
}

const outcomeOf = (t: Trial, approval: number): Promise<Outcome> =>
  t.until('the prune ends', async () => {
    const { outcome } = await t.child.json<{ outcome: Outcome | null }>(paths.approval(approval))
    return outcome !== null && outcome.is !== 'running' && outcome
  })

const prune = async (t: Trial): Promise<void> => {
  const approval = await askForPrune(t)
  await t.child.approve(approval, String(t.vmid))
  const { is, text } = await outcomeOf(t, approval)
  t.demand(is === 'done', `the prune ended as ${is}: ${text}`)
}

const demandLeft = async (t: Trial, kept: readonly string[]): Promise<void> => {
  const left = await listFiles(t)
  t.demand(left.join() === kept.join(), `left: ${left.join(' ')}; expected: ${kept.join(' ')}`)
  await t.sh(`zstd -qt ${kept.at(-1)}`)
}

export const pruneDrills: LiveDrill[] = [
  {
    name: 'prune',
    is: 'intended',
    guest: container('pruned'),
    runs: 'alone',
    async run(t) {
      const kept = await makeBackups(t)
      await prune(t)
      await demandLeft(t, kept)
    },
  },
  fault(
    'jarvis-killed-in-prune',
    container('pruned'),
    async (t) => {
      const kept = await makeBackups(t)
      const approval = await askForPrune(t)
      // A fast node deletes them all between two looks over SSH, so the node itself watches.
      const watch = `for i in $(seq 2400); do set -- ${prefixOf(t)}*.zst; test $# = ${BACKUPS} || break; sleep 0.1; done`
      const killed = t.sh(watch).finally(t.child.kill)
      // The kill may cut off the answer to the confirmation.
      const [confirmed] = await Promise.allSettled([t.child.approve(approval, `${t.vmid}`), killed])
      const atKill = (await listFiles(t)).length
      await t.child.start()
      if (atKill === BACKUPS && confirmed.status === 'rejected') throw confirmed.reason
      t.demand(atKill < BACKUPS && atKill > kept.length, `not halfway: ${atKill} backups were left`)
      const { is, text } = await outcomeOf(t, approval)
      t.result.why = `killed with ${atKill} of ${BACKUPS} backups left; ${is}: ${text}`
      const isComplete = (await listFiles(t)).length <= kept.length
      t.demand(isComplete || is !== 'done', `half a prune ended as ${is}: ${text}`)
      if (!isComplete) await prune(t)
      await demandLeft(t, kept)
    },
    { runs: 'alone' },
  ),
]
