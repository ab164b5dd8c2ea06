/**
 * Answers the commands with which Jarvis runs scripts in a container (lib/workspaces/environments/build/guest-script.ts)
 * without running them. Of a script it understands lines with `echo`, `sleep` and `exit`.
 */
import { type Clock, sleep } from '../../lib/base/clock.ts'
import { createPlayedClaude } from '../claude/commands.ts'

type Played = { hash: string; output: string; code: number; endsAt: number }

export type PlayedScripts = {
  /** The output and exit code of a command; undefined if it is another one. */
  answer(words: readonly string[], input: () => Promise<string>): Promise<Said | undefined>
  /** Of a disk that was copied. `publicKey`: of the SSH server of the copy. */
  copy(publicKey: string): PlayedScripts
  /** The container stopped. */
  interrupt(): void
}
type Said = { out: string; code: number }

const DURATION_MS = 200
const WAIT_MS = 5000

export const createPlayedScripts = (
  clock: Clock,
  publicKey: string,
  earlier: Iterable<[string, Played]> = [],
): PlayedScripts => {
  const scripts = new Map([...earlier].map(([name, played]) => [name, { ...played }]))
  const claude = createPlayedClaude(clock)

  const start = (name: string, hash: string, limitMs: number, input: string) => {
    const running = scripts.get(name)
    if (running?.hash === hash && clock.now() < running.endsAt) return
    const text = input.slice(input.indexOf('=== script ===\n') + '=== script ===\n'.length)
    const lines = text.split('\n').map((line) => line.trim())
    const numbers = (command: string) =>
      lines.flatMap((line) => (line.startsWith(`${command} `) ? [Number(line.split(' ')[1])] : []))
    const takes = DURATION_MS + 1000 * numbers('sleep').reduce((sum, s) => sum + s, 0)
    const said = lines.flatMap((line) => /^echo (?!.*> ?\/)['"]?(.*?)['"]?$/.exec(line)?.[1] ?? [])
    scripts.set(name, {
      hash,
      output: said.map((line) => `${line}\n`).join(''),
      code: takes > limitMs ? 124 : (numbers('exit')[0] ?? 0),
      endsAt: clock.now() + Math.min(takes, limitMs),
    })
  }

  const read = async (name: string, offset: number): Promise<string> => {
    const script = scripts.get(name)
    if (!script) return 'died,\n'
    const rest = script.output.slice(offset)
    const left = script.endsAt - clock.now()
    if (left > 0 && rest === '') await sleep(clock, Math.min(left, WAIT_MS))
    const state =
      script.endsAt === Number.NEGATIVE_INFINITY
        ? 'died'
        : clock.now() < script.endsAt
          ? 'running'
          : `exit ${script.code}`
    return `${state},${script.hash}\n${rest}`
  }

  return {
    async answer([, , text = '', , name = '', second = '', third = ''], input) {
      if (claude.knows(text)) return claude.answer(text, await input())
      if (text.startsWith('# jarvis: read a script'))
        return { out: await read(name, Number(second)), code: 0 }
      if (text.startsWith('# jarvis: cancel a script')) {
        const script = scripts.get(name)
        if (script && clock.now() < script.endsAt)
          Object.assign(script, { code: 143, endsAt: clock.now() })
        return { out: '', code: 0 }
      }
      if (text.startsWith('# jarvis: make a host key')) return { out: `${publicKey}\n`, code: 0 }
      if (text.startsWith('# jarvis: use the host key')) return { out: '', code: 0 }
      if (text.startsWith('# jarvis: look for use')) return { out: claude.listWork(), code: 0 }
      if (!text.startsWith('# jarvis: start a script')) return undefined
      start(name, second, Number(third) * 1000, await input())
      return { out: '', code: 0 }
    },
    copy: (key) => createPlayedScripts(clock, key, scripts),
    interrupt() {
      claude.interrupt()
      for (const script of scripts.values())
        if (clock.now() < script.endsAt) script.endsAt = Number.NEGATIVE_INFINITY
    },
  }
}
