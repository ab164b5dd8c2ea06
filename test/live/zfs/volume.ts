/** What the drills on ZFS share: the first volume of a guest, beside the real sanoid and syncoid. */
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { container } from '../guest-faults.ts'
import { request, startJob } from '../jobs.ts'
import { NAME } from '../ownership.ts'
import { inside } from '../service-guest.ts'
import type { LiveDrill, Trial } from '../trial.ts'
import { publishPackage, UNIT } from '../updates.ts'

export type Volume = {
  dataset: string
  /** Each waits for a new minute, because sanoid takes no two snapshots within one. */
  sanoid: string
  syncoid: string
  names(): Promise<string[]>
}

export const configOf = ({ guest: { type, vmid } }: Trial): string =>
  `/etc/pve/${type === 'lxc' ? 'lxc' : 'qemu-server'}/${vmid}.conf`

export const datasetOf = (t: Trial): Promise<string> => {
  const volid = `$(sed -nE 's/^(rootfs|virtio0): ([^,]*).*/\\2/p' ${configOf(t)} | head -n 1)`
  return t.sh(`zfs list -H -o name "$(pvesm path ${volid} | sed s,^/dev/zvol/,,)"`)
}

/** Both tools get their own files and their own copy, so that those of the owner play no part. */
export const volumeOf = async (t: Trial): Promise<Volume> => {
  const dataset = await datasetOf(t)
  const copy = `${dataset.replace(/\/[^/]*$/, '')}/${NAME}-copy-${t.vmid}`
  const folder = await t.sh('mktemp -d')
  t.undo.push(() => t.sh(`rm -r ${folder}; zfs destroy -r ${copy} 2>/dev/null || true`))
  await t.sh(
    `cp /usr/share/sanoid/sanoid.defaults.conf ${folder}
    printf '%s\\n' '[${dataset}]' 'frequently = 99' 'frequent_period = 1' 'autosnap = yes' > ${folder}/sanoid.conf`,
  )
  const names = async (): Promise<string[]> =>
    (await t.sh(`zfs list -H -t snapshot -o name ${dataset} | cut -d@ -f2`)).split('\n')
  const count = `$(zfs list -H -t snapshot ${dataset} | grep -c autosnap_ || true)`
  const take = `sanoid --configdir ${folder} --cache-dir ${folder} --run-dir ${folder} --force-update --take-snapshots`
  return {
    dataset,
    sanoid: `before=${count}; for i in $(seq 20); do ${take}; test ${count} = $before || break; sleep 3; done; test ${count} -gt $before`,
    syncoid: `syncoid --quiet --no-privilege-elevation --compress none --recvoptions u ${dataset} ${copy}`,
    names,
  }
}

export const demandUnlocked = async (t: Trial): Promise<void> =>
  t.demand(!(await t.target.holds(`grep -q ^lock: ${configOf(t)}`)), 'a lock is left')

export const needsSanoid: LiveDrill['whyNot'] = ({ hasSanoid }) =>
  !hasSanoid && 'needs a ZFS storage, and sanoid with syncoid'

export const besideSanoid = (
  name: string,
  run: (t: Trial, volume: Volume) => Promise<void>,
  guest = container('zfs'),
): LiveDrill => ({
  name,
  is: 'fault',
  guest,
  runs: 'alone',
  whyNot: needsSanoid,
  async run(t) {
    await t.up()
    await run(t, await volumeOf(t))
    await demandUnlocked(t)
  },
})

/** Returns the id of the approval. */
export const demandCard = async (
  t: Trial,
  tool: string,
  args: object,
  said: RegExp,
): Promise<number> => {
  const approval = await request(t, tool, args)
  const card = approval ? await t.child.html(paths.approval(approval)) : ''
  t.demand(said.test(card), `the card of ${tool} does not say ${said}`)
  return approval!
}

export const demandRefusal = async (t: Trial, tool: string, args: object, said: RegExp) => {
  const ask = () => request(t, tool, args).catch(String)
  const first = await ask()
  // A busy node can take longer for a plan than Jarvis waits.
  const refusal = /with 504/.test(`${first}`) ? await ask() : first
  t.demand(said.test(`${refusal}`), `${tool} is not refused: ${refusal}`)
}

export const update = (t: Trial): Promise<number> =>
  startJob(t, 'guest_update', { vmids: [t.vmid], saveTo: NAME, probationHours: 0 })

const [BEGUN, GO_ON] = ['/run/drill-begun', '/run/drill-go-on']

/** The part of a package's script that waits for `duringInstallation`. */
export const WAIT = `touch ${BEGUN}; until [ -e ${GO_ON} ]; do sleep 1; done; rm ${BEGUN} ${GO_ON}`

export const duringInstallation = async (t: Trial, script: string): Promise<void> => {
  await t.untilNode('the installation begins', inside(t, `test -e ${BEGUN}`), minutes(15))
  await t.sh(`${script}\n${inside(t, `touch ${GO_ON}`)}`)
}

export const publishBadPackage = (t: Trial): Promise<void> =>
  publishPackage(t, UNIT, `${WAIT}; systemctl kill -s KILL drill-app`)
