/** Finds out whether somebody works in an environment, and what would be lost with it. */
import { AppError } from '../../../base/errors.ts'
import { count } from '../../../base/format.ts'
import { clean } from '../../../base/log.ts'
import { quote } from '../../../cluster/ssh/command.ts'
import { WITHOUT_SETTINGS } from '../../plain-git.ts'
import type { GuestShell } from './guest-script.ts'

export type EnvironmentUse = {
  /** Terminals, runs of agents and connections to its services, in words. Empty: nobody is there. */
  now: string[]
  /** Folders with work that git has not pushed or committed. */
  unsaved: string[]
  /** The same folders with what they hold: `/home/dev/app (2 uncommitted files, 4 unpushed commits)`. */
  work: string[]
}

/** Counts the uncommitted files and the unpushed commits in `$1`. A message of git counts as work. */
const COUNT_WORK = `cd "$1" || exit 1
${WITHOUT_SETTINGS}echo $(git status --porcelain 2>&1 | wc -l) \\
  $(git log --exclude='refs/tags/*' --exclude='refs/jarvis/*' --all --not --remotes --format=%h 2>&1 | wc -l)`

/** sshd names the process of each terminal `dev@pts/0`. git refuses folders of other users. */
const LOOK = `# jarvis: look for use
pgrep -af '^sshd.*@pts/' | sed 's/^[0-9]* [^:]*: /now terminal of /'
pgrep -x claude >/dev/null && echo 'now a run of Claude'
pgrep -x 'opencode(.exe)?' >/dev/null && echo 'now a run of OpenCode'
ss -Htn state established '( not sport = :22 and not dport = :22 )' 2>/dev/null |
  awk '$3 !~ /^(127\\.|\\[::1)/ { print "now a connection to " $3 }' | sort -u | head -20
find / \\( -path /proc -o -path /sys -o -name node_modules \\) -prune -o -name .git -prune -print 2>/dev/null |
while read -r git; do
  folder=\${git%/.git}
  counts=$(runuser -u "$(stat -c %U "$folder")" -- sh -c ${quote(COUNT_WORK)} sh "$folder" </dev/null)
  [ "$counts" = '0 0' ] || echo "unsaved \${counts:-? ?} $folder"
done`

const MOST = 20

/** Throws `unreachable` if the container does not answer. */
export const findUse = async (shell: GuestShell, host: string): Promise<EnvironmentUse> => {
  const result = await shell.exec(host, ['sh', '-c', LOOK], { timeoutMs: 60_000 })
  if (result.lost || result.timedOut || result.code !== 0)
    throw new AppError('unreachable', 'The environment does not tell whether it is in use.')
  const lines = result.stdout.split('\n').map((line) => clean(line).slice(0, 200))
  const after = (word: string) =>
    lines.flatMap((line) => (line.startsWith(word) ? [line.slice(word.length)] : [])).slice(0, MOST)
  const repositories = after('unsaved ')
  const unsaved = repositories.map((line) => line.replace(COUNTS, ''))
  return { now: after('now '), unsaved, work: repositories.map(describeWork) }
}

const COUNTS = /^([\d?]+) ([\d?]+) /

const describeWork = (line: string): string => {
  const [, files = '?', commits = '?'] = COUNTS.exec(line) ?? []
  const parts = [
    Number(files) > 0 && count(Number(files), 'uncommitted file'),
    Number(commits) > 0 && count(Number(commits), 'unpushed commit'),
  ]
  return `${line.replace(COUNTS, '')} (${parts.filter(Boolean).join(', ') || 'git cannot read it'})`
}
