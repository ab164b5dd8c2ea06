import * as z from 'zod'
import { isKeyMissing } from '../../cluster/probes/spare-key.ts'
import { ASK_SPARE_KEY, buildKeyCommand, COPY_SPARE_KEY } from '../../cluster/ssh/spare-key.ts'
import { nodeInput } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { type CureReading, nodeCure, requireSsh } from './node-cure.ts'

export const sshKeyCopy = nodeCure<{ node: string }, CureReading, { keys: string[] }>({
  name: 'ssh_key_copy',
  title: 'Keep the SSH key of Jarvis outside /etc/pve',
  description:
    'Adds the public key of Jarvis to authorized_keys2 on a node, for its present address only, so that Jarvis can log in while pve-cluster is down.',
  proof: 'authorized_keys2 has the key',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'the line can be deleted again' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    asksMachines: true,
  },
  words: { action: 'Copy the {label}', button: 'Copy', noun: 'Copy', doing: 'being copied' },
  input: () => z.strictObject({ node: nodeInput }),
  part: () => 'ssh-key',
  partName: 'SSH key of Jarvis',
  expected: 'Jarvis can log in while pve-cluster is down.',
  undo: 'delete its line from /root/.ssh/authorized_keys2',
  stays: 'All other keys',
  learn: async (context) => ({ keys: await requireSsh(context).publicKeys() }),
  async look(read, { node, keys }) {
    const isMissing = isKeyMissing(await read(buildKeyCommand(ASK_SPARE_KEY, keys)))
    return {
      isWell: !isMissing,
      interruptsNothing: true,
      says: isMissing
        ? `Without /etc/pve, ${node} does not admit Jarvis from its present address. The new line admits only that address, and allows no forwarding. Jarvis does not read its first line, so add any other options of yours, such as an expiry time, to the new one.`
        : `The key of Jarvis on ${node} lacks no copy.`,
    }
  },
  commands: ({ keys }) => [
    {
      words: buildKeyCommand(COPY_SPARE_KEY, keys),
      shown: 'write from="ADDRESS",restrict,pty and the key of Jarvis to ~/.ssh/authorized_keys2',
    },
  ],
})
