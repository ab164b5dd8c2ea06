/** Returns the blocks that guests have deleted to the thin pools of their node. */
import * as z from 'zod'
import { minutes } from '../../base/clock.ts'
import { bytes, count } from '../../base/format.ts'
import { matches, probeCommand } from '../../cluster/probes/command.ts'
import { trimGuest } from '../../jobs/space/commands.ts'
import { nodeInput } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { type CureReading, nodeCure } from './node-cure.ts'
import { readProbe } from './reading.ts'

/** `used`: bytes in all pools. The guests run, are not locked, and have a thin volume. */
type ThinPools = { used: number; containers: string[]; machines: string[] }

/** A virtual machine passes a trim on only with its agent and `discard=on`. Snapshots follow a `[name]`. */
export const thinPools = probeCommand<ThinPools>({
  program: 'lvs',
  lines: /^(?:pool [\d.]+ [\d.]+|(?:ct|vm) \d+)$/,
  script: `volumes=$(lvs --noheadings --units b --nosuffix -o lv_attr,lv_name,lv_size,data_percent) || exit 3
echo "$volumes" | awk '$1 ~ /^t/ && NF == 4 { print "pool", $3, $4 }'
for id in $(echo "$volumes" | awk '$1 ~ /^V/ && split($2, part, "-") > 2 && $2 ~ /^vm-[0-9]+-/ { print part[2] }' | sort -nu); do
  config=$(sed '/^\\[/,$d' /etc/pve/lxc/$id.conf /etc/pve/qemu-server/$id.conf 2>/dev/null)
  has() { printf '%s\\n' "$config" | grep -qE "$1"; }
  if has '^lock:'; then continue
  elif has '^rootfs:'; then [ "$(lxc-info -n $id -sH)" != RUNNING ] || echo "ct $id"
  elif has '^agent: (1|.*enabled=1)' && has "^[a-z]+[0-9]+: .*vm-$id-.*discard=on" && [ -e /run/qemu-server/$id.pid ]; then echo "vm $id"
  fi
done`,
  parse: (output) => ({
    used: [...output.matchAll(/^pool (\S+) (\S+)$/gm)].reduce(
      (sum, [, size, percent]) => sum + (Number(size) * Number(percent)) / 100,
      0,
    ),
    containers: matches(output, /^ct (\d+)$/gm),
    machines: matches(output, /^vm (\d+)$/gm),
  }),
})

export const thinTrim = nodeCure<{ node: string }, CureReading & ThinPools>({
  name: 'thin_trim',
  title: 'Trim the guests in the thin pools of a node',
  description:
    'Runs fstrim for each running container, and for each VM with a guest agent and discard, that has a disk in an LVM thin pool of the node.',
  proof: 'the pools hold less data than before',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'frees only blocks of deleted files' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: { action: 'Trim the {label}', button: 'Trim', noun: 'Trim', doing: 'being trimmed' },
  input: () => z.strictObject({ node: nodeInput }),
  part: () => 'thin-pools',
  partName: 'thin pools',
  isHarmless: () => true,
  expected: 'The pools get back the blocks of deleted files, unless a snapshot holds them.',
  undo: 'none; deleted files can no longer be recovered from the disk',
  permanent: 'Deleted files can no longer be recovered from the disk afterwards',
  stays: 'All files and snapshots. The guests keep running',
  async look(read, { node }, _, before) {
    const pools = await readProbe(read, thinPools)
    const guests = [...pools.containers, ...pools.machines]
    const holds = `The thin pools of ${node} hold ${bytes(pools.used)}`
    const freed = (before?.used ?? 0) - pools.used
    const outcome =
      freed > 0 ? `${bytes(freed)} less than before` : 'as much as before: the trim freed nothing'
    return {
      ...pools,
      isWell: freed > 0,
      says: `${holds}, ${before ? outcome : `with ${count(guests.length, 'guest')} to trim`}.`,
      whyNot:
        guests.length === 0
          ? `No guest on ${node} can be trimmed. It must run and have no lock; a VM also needs its guest agent, and Discard on its disk.`
          : undefined,
    }
  },
  // One guest that does not answer must not keep the others from it. A killed `pct fstrim` leaves its lock.
  commands: (_, { containers, machines }) =>
    [
      ...containers.map((vmid) => trimGuest({ kind: 'lxc', vmid: Number(vmid) })),
      ...machines.map((vmid) => trimGuest({ kind: 'qemu', vmid: Number(vmid) })),
    ].map((words) => ({ words, mayFail: true, mustFinishWithinMs: minutes(15) })),
})
