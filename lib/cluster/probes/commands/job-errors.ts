/** Asks Proxmox which lines of jobs.cfg it rejects. Its API leaves them out without a word, and only pvesh warns. */
import { quoteConfigError } from '../checkup/parse.ts'
import { giveUp, probeCommand } from '../command.ts'

/** `line` counts from 1. `dropsJob`: a whole job is lost, and not only one of its settings. */
export type JobError = { line: number; text: string; dropsJob: boolean }

const ERROR = /^file \/etc\/pve\/jobs\.cfg line (\d{1,6}) (.*)$/

export const jobErrors = probeCommand<JobError[]>({
  program: 'pvesh',
  lines: ERROR,
  script: `# jarvis job-errors
[ -d /etc/pve/local ] || exit 3
[ -s /etc/pve/jobs.cfg ] || exit 0
said=$(pvesh get /cluster/backup 2>&1 >/dev/null) || echo "$said" | grep -q '^file /etc/pve/jobs' || ${giveUp('failed', 'pvesh')}
printf '%s\\n' "$said" | grep '^file /etc/pve/jobs.cfg line ' | cut -c 1-400 | head -n 20`,
  parse: (output) =>
    output.split('\n').flatMap((row) => {
      const [, line, rest = ''] = ERROR.exec(row) ?? []
      const dropsJob = /^(?:\(skip section|- ignore config line)/.test(rest)
      return line ? { line: Number(line), text: quoteConfigError(row), dropsJob } : []
    }),
})
