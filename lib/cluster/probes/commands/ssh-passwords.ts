import { probeCommand, unreadable } from '../command.ts'

/** Whether the SSH server of the node accepts passwords. */
export const acceptsPasswords = probeCommand<boolean>({
  program: 'sshd',
  lines: /^\w+authentication (?:yes|no)$/,
  script: "/usr/sbin/sshd -T | grep -E '^(passwordauthentication|kbdinteractiveauthentication) '",
  parse(output) {
    if (!/^passwordauthentication /m.test(output)) throw unreadable('sshd')
    return / yes$/m.test(output)
  },
})
