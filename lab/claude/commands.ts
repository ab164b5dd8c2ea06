/** Answers the commands of lib/workspaces/agents/ in a simulated container, by the label in their first line. */
import type { Clock } from '../../lib/base/clock.ts'
import { type PlayedProcess, startProcess, VERSION } from './process.ts'

type Command = { name: string; script: string; input: string }
/** Returns the output, or an exit code. */
type Handler = (command: Command) => Promise<string> | string | number | undefined

const LABEL = /^# jarvis: claude (\S+) ?(.*)/
const NO_SUCH_PROCESS = 66

export const createPlayedClaude = (clock: Clock) => {
  const startScripts = new Map<string, string>()
  const processes = new Map<string, PlayedProcess>()
  const diffs = new Set<string>()
  let discarded: string[] = []
  let branch = 'main'
  let commits = 1
  let pushed = 1

  const handlers: Record<string, Handler> = {
    // Only Claude Code is simulated.
    version: ({ script }) =>
      script.includes('claude --version') ? `${VERSION} (Claude Code)\n` : 'not simulated\n',
    status: () => '{"loggedIn":true}\n',
    'write-start': ({ name, input }) => void startScripts.set(name, input),
    start: ({ name }) =>
      void processes.set(
        name,
        startProcess(clock, startScripts.get(name) ?? '', (diff) => diffs.add(diff)),
      ),
    started: ({ name }) => (processes.has(name) ? 0 : 1),
    read: ({ name, script }) =>
      processes.get(name)?.read(Number(/tail -c \+(\d+)/.exec(script)?.[1]) - 1) ?? NO_SUCH_PROCESS,
    send: ({ name, input }) => processes.get(name)?.send(input),
    stop: ({ name }) => void processes.get(name)?.stop(),
    remove: ({ name }) => void processes.delete(name),
    state: () => `${commits}f${diffs.size} c${commits} ${commits}f0 0 ${branch}\n`,
    remote: () =>
      'https://git.example/app.git\non ref: refs/heads/main HEAD\nThe changes of the run\n',
    changes: () => `${branch}\n${[...diffs].join('')}`,
    'read-patch': () => [...diffs].join(''),
    unseen: () => `${clock.now() / 1000}\0`,
    discard() {
      discarded = [...diffs]
      diffs.clear()
      return 0
    },
    'undo-discard'() {
      for (const diff of discarded) diffs.add(diff)
      return 0
    },
    push() {
      pushed = commits
      return 0
    },
    commit({ script }) {
      branch = /switch -q -c '(.*?)'/.exec(script)?.[1] ?? branch
      diffs.clear()
      commits += 1
      return 0
    },
  }

  return {
    knows: (script: string) => LABEL.test(script),
    /** Commands without a handler succeed and print nothing. */
    async answer(script: string, input: string) {
      const [, label = '', name = ''] = LABEL.exec(script) ?? []
      const result = await handlers[label]?.({ name, script, input })
      return typeof result === 'string' ? { out: result, code: 0 } : { out: '', code: result ?? 0 }
    },
    listWork: (): string =>
      diffs.size > 0 || commits > pushed
        ? `unsaved ${diffs.size} ${commits - pushed} /home/dev/app\n`
        : '',
    interrupt() {
      for (const one of processes.values()) one.vanish()
    },
  }
}
