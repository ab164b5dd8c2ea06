/** Makes room on the root disk of a node: downloaded packages, and kernels that nothing needs. */
import * as z from 'zod'
import { minutes } from '../../base/clock.ts'
import { bytes, count } from '../../base/format.ts'
import { CLEAN_PACKAGES, purgeKernel } from '../../jobs/space/commands.ts'
import { kernels, objectionOfApt, oldKernels } from '../../jobs/space/kernels.ts'
import { nodeInput } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { type CureReading, nodeCure } from './node-cure.ts'
import { readMatch, readProbe } from './reading.ts'

/** The folder is never quite empty. */
const EMPTY = 1024 ** 2

export const packageCacheClean = nodeCure({
  name: 'package_cache_clean',
  title: 'Empty the package cache of a node',
  description: 'Deletes the packages that apt has downloaded (apt-get clean).',
  proof: 'the cache takes up less than 1 MiB',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'apt downloads again what it needs' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: { action: 'Empty the {label}', button: 'Empty', noun: 'Cleanup', doing: 'being emptied' },
  input: () => z.strictObject({ node: nodeInput }),
  part: () => 'package-cache',
  partName: 'package cache',
  isHarmless: () => true,
  expected: 'The package cache is empty.',
  undo: 'none; apt downloads again what it needs',
  goes: 'Downloaded package files are deleted',
  stays: 'All installed packages',
  async look(read, { node }) {
    const [, kib] = await readMatch(read, ['du', '-sk', '/var/cache/apt/archives'], /^(\d+)\t/)
    const size = Number(kib) * 1024
    return { isWell: size < EMPTY, says: `The package cache of ${node} takes up ${bytes(size)}.` }
  },
  commands: () => [{ words: CLEAN_PACKAGES }],
})

export const kernelsRemove = nodeCure<{ node: string }, CureReading & { names: string[] }>({
  name: 'kernels_remove',
  title: 'Remove old kernels from a node',
  description:
    'Purges old Proxmox kernels. Keeps the running one, the two newest, the newest of each series, and all that are pinned or held.',
  proof: 'dpkg lists no old kernel',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'the node can no longer boot these kernels' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Remove the {label}',
    button: 'Remove',
    noun: 'Removal',
    doing: 'being removed',
  },
  input: () => z.strictObject({ node: nodeInput }),
  part: () => 'old-kernels',
  partName: 'old kernels',
  isHarmless: () => true,
  expected: 'The old kernels are gone from the disk and the boot menu.',
  undo: 'apt install PACKAGE, while the repository has it',
  stays: 'The running kernel, the two newest, the newest of each series, and pinned ones',
  async look(read, { node }, hasRun) {
    const old = oldKernels(await readProbe(read, kernels))
    const names = old.map(({ name }) => name)
    if (old.length === 0) return { isWell: true, says: `${node} has no old kernels.`, names }
    const size = bytes(old.reduce((sum, kernel) => sum + kernel.size, 0))
    return {
      isWell: false,
      says: `${node} has ${count(old.length, 'old kernel')} (${size}): ${old.map(({ version }) => version).join(', ')}.`,
      goes: `${node} can no longer boot ${old.map(({ version }) => version).join(', ')}`,
      whyNot: hasRun ? undefined : await objectionOfApt(read, names),
      names,
    }
  },
  commands: (_, { names }) =>
    names.map((name) => ({ words: purgeKernel(name), mustFinishWithinMs: minutes(10) })),
})
