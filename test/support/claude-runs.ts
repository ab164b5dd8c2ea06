/** The product with one environment whose Claude Code is a script, and a simulated Anthropic behind it. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { startLlmLab } from '../../lab/llm/server.ts'
import type { Dispatch } from '../../lib/workspaces/agents/claude.ts'
import { resolvedShape } from '../../lib/workspaces/environments/files/schema.ts'
import { alice } from './environments.ts'
import { createLocalShell } from './local-shell.ts'
import { type Beat, playedClaude, start } from './played-claude.ts'
import { openTestJarvis } from './test-jarvis.ts'
import { until } from './until.ts'

export const KEY = 'the-key-of-jarvis'
export const MODEL = 'claude-sonnet-5-5'

const settingsOf = (claude: object) =>
  resolvedShape.parse({ claude: { auth: 'relay', ...claude } }).claude!

export const openRuns = async () => {
  const shell = createLocalShell()
  const anthropic = await startLlmLab({ key: KEY })
  const target = { name: 'dev-web', host: 'dev-web', settings: settingsOf({}) }
  const jarvis = await openTestJarvis({
    // Most of its tests assert that a run leaks and changes nothing.
    probes: 'all',
    claude: { targets: [target], shell },
    models: {
      claude: { baseUrl: anthropic.claudeUrl, models: { routine: MODEL, complex: MODEL } },
      budget: {},
      agentBudget: { dayUsd: 50 },
      private: 'any',
    },
  })
  const { claude, alerts, secrets } = jarvis
  secrets.set('claude-key', KEY, 'alice')
  const settings = { url: anthropic.llamaUrl }
  alerts.add({ kind: 'webhook', name: 'phone', settings, topics: ['approval', 'warning'] }, 'alice')
  alerts.start('http://localhost')
  const read = (file: string) => readFileSync(join(shell.home, file), 'utf8')
  const ended = async (id: number) => {
    await until(() => claude.run(id).endedAt)
    return claude.run(id)
  }
  const dispatch = (beats: Beat[], wanted: Partial<Dispatch> = {}) => {
    shell.install('claude', playedClaude(['in', 'in', start, ...beats]))
    return claude.dispatch({ environment: target.name, prompt: 'Fix it.', ...wanted }, alice).id
  }
  return {
    ...{ jarvis, claude, shell, anthropic, read, dispatch, ended },
    /** Sets `claude` in the file of the environment. */
    configure(file: object) {
      target.settings = settingsOf(file)
    },
    /** A run that waits, and the headers with its token. */
    async begin(wanted: Partial<Dispatch> = {}) {
      const id = dispatch([], wanted)
      await until(() => claude.run(id).state === 'working')
      const token = /^ANTHROPIC_AUTH_TOKEN=(.*)$/m.exec(read('env'))?.[1]
      return { id, headers: { authorization: `Bearer ${token}` } }
    },
    alerted: (pattern: RegExp) => alerts.latest(100).filter(({ subject }) => pattern.test(subject)),
    async reset() {
      for (const { id } of claude.list().filter((run) => !run.endedAt)) {
        await claude.stop(id)
        await ended(id)
      }
      target.settings = settingsOf({})
    },
    async close() {
      await jarvis.close()
      await anthropic.close()
      shell.close()
    },
  }
}

export type Runs = Awaited<ReturnType<typeof openRuns>>
