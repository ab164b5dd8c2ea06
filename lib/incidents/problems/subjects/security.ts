/** Settings that let strangers in. */

import { hours } from '../../../base/clock.ts'
import { defineProbe, unreadable } from '../../../cluster/probes/command.ts'
import type { Repair } from '../../repairs/repair.ts'
import { advice, FACT, subject } from '../define.ts'
import { clusterFactRule, nodeFactRule, settingRule } from '../fact-rules.ts'
import { type ManualFor, type Reasoned, sh } from '../manual.ts'
import { pageLine } from '../words.ts'

export const SSHD_METHODS =
  "/usr/sbin/sshd -T | grep -E '^(passwordauthentication|kbdinteractiveauthentication) '"

/** Whether the SSH server of the node accepts passwords. */
export const acceptsPasswords = defineProbe<boolean>({
  name: 'acceptsPasswords',
  every: hours(6),
  readsLog: false,
  program: 'sshd',
  lines: /^\w+authentication (?:yes|no)$/,
  script: SSHD_METHODS,
  parse(output) {
    if (!/^passwordauthentication /m.test(output)) throw unreadable('sshd')
    return / yes$/m.test(output)
  },
})

const openShares = nodeFactRule('samba', (samba) =>
  samba.openShares.map((share) => ({
    says: `lets anybody in the network write to a Samba share (${share})`,
    evidence: [pageLine('Share', share)],
    nextStep: 'Set guest ok = no for it in /etc/samba/smb.conf, and give people a password.',
    detail: share,
  })),
)

const passwords = settingRule(
  acceptsPasswords,
  (accepts) => accepts,
  (nodes) => ({
    name: `SSH on ${nodes}`,
    says: 'accepts passwords, which can be guessed',
    nextStep:
      'Check that you can log in with a key of your own, then disable passwords (PasswordAuthentication no).',
  }),
)

const firewall = clusterFactRule('hasFirewall', (hasFirewall) =>
  hasFirewall
    ? []
    : [
        {
          object: 'cluster',
          name: 'The firewall of the cluster',
          says: 'is off',
          severity: 'info',
          evidence: [],
          nextStep:
            'First allow SSH and port 8006 from your network under Datacenter > Firewall, then enable it under Options.',
        },
      ],
)

const closeShare: Reasoned = ({ detail }) => ({
  why: 'Everybody who uses the share needs a password first, or loses access.',
  commands: [
    ['See its settings', sh`testparm -s --section-name=${detail}`],
    ['Give a user a password', 'smbpasswd -a USER'],
    ['Set guest ok = no', 'nano /etc/samba/smb.conf && smbcontrol smbd reload-config'],
  ],
  tab: 'node/jsconsole',
})

const disablePasswords: Repair = {
  name: 'disable-ssh-passwords',
  title: 'Disable passwords',
  when: 'SSH on a node accepts passwords.',
  tools: ['ssh_passwords_off'],
  steps: ({ nodes = [] }) => nodes.map((node) => ({ tool: 'ssh_passwords_off', args: { node } })),
  needsClick: true,
  onRealNode: 'yes',
}

const keysOnly: ManualFor = () => ({
  commands: [
    [
      'Once you have logged in with a key, disable passwords',
      "printf 'PasswordAuthentication no\\nKbdInteractiveAuthentication no\\n' >/etc/ssh/sshd_config.d/00-keys-only.conf",
    ],
    ['Check and apply it', 'sshd -t && systemctl restart ssh'],
  ],
  tab: 'node/jsconsole',
})

const enableFirewall: Reasoned = () => ({
  why: 'Only you know which networks need access. A missing rule locks out you and Jarvis.',
  commands: [
    ['See which network keeps access to SSH and the web interface', 'pve-firewall localnet'],
    ['Enable it, with an SSH session open', 'pvesh set /cluster/firewall/options --enable 1'],
  ],
  tab: 'dc/firewall',
})

export const securityProblems = subject({
  'samba.open': advice('Samba share open to anybody', openShares, FACT, {
    isMeasured: true,
    manual: closeShare,
  }),
  'ssh.passwords': advice('SSH accepts passwords', passwords, FACT, {
    repair: disablePasswords,
    manual: keysOnly,
  }),
  'firewall.off': advice('No firewall', firewall, FACT, { manual: enableFirewall }),
})
