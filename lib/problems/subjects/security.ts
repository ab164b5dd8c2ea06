/** Settings that let strangers in. */

import { hours } from '../../base/clock.ts'
import { defineProbe, unreadable } from '../../cluster/probes/command.ts'
import { advice, FACT, subject } from '../define.ts'
import { clusterFactRule, nodeFactRule, settingRule } from '../fact-rules.ts'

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

export const securityProblems = subject({
  'samba.open': advice('Samba share open to anybody', openShares, FACT, { isMeasured: true }),
  'ssh.passwords': advice('SSH accepts passwords', passwords, FACT),
  'firewall.off': advice('No firewall', firewall, FACT),
})
