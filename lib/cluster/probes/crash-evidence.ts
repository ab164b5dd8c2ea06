/**
 * Two files that make a node log whether a guest crashed or was shut down from inside. By default its
 * journal has the same lines for both.
 */
import { probeCommand, unreadable } from './command.ts'

const HEAD =
  '# Written by Jarvis, so that the journal tells a crash from a shutdown. Safe to delete.\n'

/** Every container includes this folder, and reads it at its next start. */
export const LXC_FILE = {
  path: '/usr/share/lxc/config/common.conf.d/90-jarvis.conf',
  text: `${HEAD}lxc.log.syslog = daemon\nlxc.log.level = INFO\n`,
}

/** As a daemon, qmeventd discards what `-v` prints. Running machines reconnect within 5 s. */
export const QEMU_FILE = {
  path: '/etc/systemd/system/qmeventd.service.d/jarvis.conf',
  text: `${HEAD}[Service]\nType=simple\nExecStart=\nExecStart=/usr/sbin/qmeventd -f -v /var/run/qmeventd.sock\n`,
}

/** `partial`: one file is missing, or qmeventd does not run with it. */
export type CrashEvidence = 'on' | 'partial' | 'off'

export const crashEvidence = probeCommand<CrashEvidence>({
  program: 'ls and ps',
  lines: /^(?:\/\S+jarvis\.conf|qmeventd: .*)$/,
  script: `ls ${LXC_FILE.path} ${QEMU_FILE.path} 2>/dev/null
echo "qmeventd: $(ps -C qmeventd -o args= | head -n 1)"`,
  parse(output) {
    const command = /^qmeventd: (.*)\n$/m.exec(output)?.[1]
    if (command === undefined) throw unreadable('ls and ps')
    const found = [
      output.includes(`${LXC_FILE.path}\n`),
      output.includes(`${QEMU_FILE.path}\n`),
      command.includes(' -v '),
    ]
    if (found.every(Boolean)) return 'on'
    return found[0] || found[1] ? 'partial' : 'off'
  },
})
