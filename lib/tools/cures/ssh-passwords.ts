/** Disables password logins over SSH, and takes that back if a new login with the key then fails. */
import * as z from 'zod'
import { acceptsPasswords, SSHD_METHODS } from '../../incidents/problems/subjects/security.ts'
import { nodeInput } from '../find-target.ts'
import { ADMIN_CHANGE } from '../presets.ts'
import { installFile, nodeCure, type ReadOnNode } from './node-cure.ts'
import { readProbe } from './reading.ts'

/** sshd takes the first value that it reads, and Debian includes this folder first, sorted by name. */
const FILE = '/etc/ssh/sshd_config.d/00-jarvis.conf'
const TEXT = `# Written by Jarvis. To allow passwords again, delete this file and run: systemctl restart ssh
PasswordAuthentication no
KbdInteractiveAuthentication no
`

const TEST = { words: ['/usr/sbin/sshd', '-t'] }
/** Open sessions stay. A reload would end an sshd that ssh.socket has started (seen with OpenSSH 10.0). */
const RESTART = { words: ['systemctl', 'try-restart', 'ssh'] }
const IS_IN_EFFECT = `! ${SSHD_METHODS} | grep -q yes || { echo 'an earlier line of sshd_config allows passwords'; exit 1; }`

/** Jarvis never offers a password, so a new connection proves a login with a key. */
const canLogIn = (read: ReadOnNode): Promise<boolean> =>
  read(['true'], { isFresh: true }).then(
    ({ code }) => code === 0,
    () => false,
  )

export const sshPasswordsOff = nodeCure({
  name: 'ssh_passwords_off',
  title: 'Disable SSH password logins on a node',
  description:
    'Makes the SSH server of a node accept only keys. Runs only after a new login with the key of Jarvis, and is undone if that login fails afterwards.',
  proof: 'sshd accepts no passwords, and a new login with the key works',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'it locks out everybody who has no SSH key' },
    taint: 'if suspicious',
    ...ADMIN_CHANGE,
  },
  words: {
    action: 'Disable {label}',
    button: 'Disable passwords',
    noun: 'Change',
    doing: 'being disabled',
  },
  input: () => z.strictObject({ node: nodeInput }),
  part: () => 'ssh-passwords',
  partName: 'SSH passwords',
  expected: 'SSH accepts only keys.',
  undo: `rm ${FILE} && systemctl restart ssh`,
  goes: 'SSH logins with a password stop working, yours too: Jarvis has tested only its own key. Joining the cluster with pvecm add --use_ssh then needs a key',
  stays: 'Keys, open sessions, the web interface with its shell, and joining the cluster there',
  async look(read, { node }) {
    const accepts = await readProbe(read, acceptsPasswords)
    return {
      isWell: !accepts,
      says: `SSH on ${node} accepts ${accepts ? 'passwords' : 'only keys'}.`,
      whyNot:
        accepts && !(await canLogIn(read))
          ? `A new login to ${node} with the key of Jarvis fails, so passwords stay on.`
          : undefined,
    }
  },
  commands: () => [
    TEST,
    installFile(FILE, TEXT),
    TEST,
    { words: ['sh', '-c', IS_IN_EFFECT] },
    RESTART,
    { words: ['true'], isFresh: true },
  ],
  rollback: [{ words: ['rm', '-f', FILE] }, TEST, RESTART],
})
