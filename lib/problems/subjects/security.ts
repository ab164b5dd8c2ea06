/** Settings that let strangers in. */

import { hours } from '../../base/clock.ts'
import { defineProbe, unreadable } from '../../cluster/probes/command.ts'
import { advice, FACT, subject } from '../define.ts'
import { clusterFactRule, nodeFactRule, settingRule } from '../fact-rules.ts'
import { type Reasoned, sh } from '../manual.ts'

/** Whether the SSH server of the node accepts passwords. */
export const acceptsPasswords = defineProbe<boolean>({
  name: 'acceptsPasswords',
  every: hours(6),
  readsLog: false,
  program: 'sshd',
  lines: /^\w+authentication (?:yes|no)$/,
  script: "/usr/sbin/sshd -T | grep -E '^(passwordauthentication|kbdinteractiveauthentication) '",
  parse(output) {
    if (!/^passwordauthentication /m.test(output)) throw unreadable('sshd')
    return / yes$/m.test(output)
  },
})

const openShares = nodeFactRule('samba', (samba) =>
  samba.openShares.map((share) => ({
    says: `lets anybody in the network write to a Samba share (${share})`,
    evidence: [{ label: 'Share', value: share }],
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
      'Once you can log in with a key, set PasswordAuthentication no in /etc/ssh/sshd_config, then: systemctl reload ssh',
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

const keysOnly: Reasoned = () => ({
  why: 'You need a key of your own on the node first.',
  commands: [
    [
      'Once you have logged in with a key, disable passwords',
      "printf 'PasswordAuthentication no\\nKbdInteractiveAuthentication no\\n' >/etc/ssh/sshd_config.d/00-keys-only.conf",
    ],
    ['Check and apply it', 'sshd -t && systemctl reload ssh'],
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
  'ssh.passwords': advice('SSH accepts passwords', passwords, FACT, { manual: keysOnly }),
  'firewall.off': advice('No firewall', firewall, FACT, { manual: enableFirewall }),
})
