import * as z from 'zod'
import { crashEvidence, LXC_FILE, QEMU_FILE } from '../../cluster/probes/crash-evidence.ts'
import { nodeInput } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { installFile, nodeCure } from './node-cure.ts'

const FILES = [LXC_FILE, QEMU_FILE]

export const crashEvidenceSet = nodeCure({
  name: 'crash_evidence',
  title: 'Enable or disable crash evidence',
  description:
    'Adds or removes two small files on a node that make LXC and qmeventd log whether a guest crashed or was shut down from inside. Containers use it from their next start.',
  proof: 'both files are there and qmeventd logs, or both are gone',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'two files that only add lines to the journal can be removed again',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    // Its runbook starts by itself only if the owner has agreed in the set-up.
    exemptions: ['asking at level 3'],
  },
  words: { action: 'Switch {label}', button: 'Switch', noun: 'Change', doing: 'being changed' },
  input: () =>
    z.strictObject({
      node: nodeInput,
      state: z.enum(['on', 'off']).default('on').meta({ description: 'Default: on.' }),
    }),
  part: () => 'crash-evidence',
  partName: 'crash evidence',
  isHarmless: () => true,
  expected: ({ state }) =>
    `The journal ${state === 'on' ? 'tells' : 'no longer tells'} crashes from shutdowns.`,
  undo: 'switch it back',
  stays: 'All guests keep running',
  async look(read, { node, state }) {
    const now = crashEvidence.parse((await read(crashEvidence.script)).stdout)
    return { isWell: now === state, says: `Crash evidence on ${node} is ${now}.` }
  },
  commands: ({ state }) => [
    ...(state === 'on'
      ? FILES.map(({ path, text }) => installFile(path, text))
      : [{ words: ['rm', '-f', ...FILES.map(({ path }) => path)] }]),
    { words: ['systemctl', 'daemon-reload'] },
    { words: ['systemctl', 'restart', 'qmeventd'] },
  ],
})
