/** Jarvis as a process of its own, over real containers and a simulated Anthropic. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { stringify } from 'yaml'
import type * as z from 'zod'
import { type Lab, startLab } from '../../lab/lab.ts'
import { type ModelRequest, type Reply, startLlmLab } from '../../lab/llm/server.ts'
import { sleep, systemClock } from '../../lib/base/clock.ts'
import type { Db } from '../../lib/base/db/db.ts'
import { paths } from '../../lib/base/urls.ts'
import { TESTED_VERSIONS } from '../../lib/workspaces/agents/protocol.ts'
import type { runDetail } from '../../routes/claude/schemas.ts'
import { becomeAlice } from '../support/served-jarvis.ts'

export const URL = 'http://127.0.0.1:4000'
export const KEY = 'the-key-of-jarvis'
type ShownRun = z.infer<ReturnType<typeof runDetail>>

/** Asks twice a second, for two minutes at most. */
export const waitFor = async <T>(find: () => T | Promise<T>) => {
  for (let i = 0; i < 240; i++) {
    const found = await find()
    if (found) return found as Exclude<NonNullable<T>, false>
    await sleep(systemClock, 500)
  }
  throw new Error(`It never came to hold: ${find}`)
}

export const ENVIRONMENT = {
  platform: { template: 'debian-12', memory: 512, cores: 1, disk: 4 },
  provision: {
    scripts: [
      {
        name: 'app',
        user: 'dev',
        run: 'git init -q ~/app; git -C ~/app -c user.name=dev -c user.email=dev@localhost commit -q --allow-empty -m begin',
      },
    ],
  },
  claude: {
    version: TESTED_VERSIONS.at(-1),
    auth: 'relay',
    model: 'sonnet',
    workdir: '~/app',
    allowed_tools: ['Bash(touch *)'],
  },
}

const writeConfig = (data: string, lab: Lab, baseUrl: string) => {
  const write = (name: string, text: string) => {
    writeFileSync(join(data, name), text, { mode: 0o600 })
    return join(data, name)
  }
  const roles = ['audit', 'operate', 'environments'] as const
  const config = {
    cluster: {
      ca: write('ca.pem', lab.ca),
      nodes: lab.nodes.map(({ name, address }) => ({ name, address })),
      tokens: roles.map((role) => ({ ...lab.tokens[role], roles: [role] })),
    },
    ssh: { keyFile: write('ssh_key', lab.ssh!.key) },
    repairs: { off: ['all'] },
    llm: { claude: { baseUrl, apiKey: KEY }, agentBudget: { dayUsd: 20 } },
  }
  return write('jarvis.yaml', stringify(config))
}

const serve = async (data: string, config: string) => {
  const child = spawn(process.execPath, ['jarvis', 'serve'], {
    env: { PATH: process.env.PATH, HOME: data, JARVIS_DATA: data, JARVIS_CONFIG: config },
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (piece) => {
      output += piece
    })
  process.once('exit', () => child.kill())
  await waitFor(() => child.exitCode !== null || /http:\/\/\S+:4000/.test(output))
  assert.is(child.exitCode, null, output)
  return { child, output: () => output }
}

/** Gives the answers in order to each session, and adds up the tokens that it has reported. */
const startAnthropic = async () => {
  const billed = { in: 0, out: 0, cacheRead: 0, cacheWrite: 0 }
  const server = await startLlmLab({ key: KEY })
  const play = (replies: Reply[]) => {
    const turns = new Map<unknown, number>()
    const claude = ({ headers }: ModelRequest): Reply => {
      const session = headers['x-claude-code-session-id'] ?? headers['x-opencode-session-id']
      const turn = turns.get(session) ?? 0
      turns.set(session, turn + 1)
      const reply = replies[turn] ?? replies.at(-1)!
      if (reply.status) return reply
      const n = server.asked.length
      const usage = { in: 1201 + n, out: 37 + n, cacheRead: 803, cacheWrite: 11, ...reply.usage }
      for (const key of Object.keys(billed) as (keyof typeof billed)[]) billed[key] += usage[key]
      return {
        ...reply,
        usage,
        calls: (reply.calls ?? []).map((call) => ({ ...call, id: `toolu_${n}` })),
      }
    }
    server.play({ claude })
  }
  return { ...server, play, billed }
}

export const openStage = async () => {
  const data = mkdtempSync(join(tmpdir(), 'jarvis-claude-'))
  const lab = await startLab({
    pace: 0.05,
    ssh: true,
    realContainers: { cache: process.env.CLAUDE_CACHE! },
  })
  const anthropic = await startAnthropic()
  const config = writeConfig(data, lab, anthropic.claudeUrl)
  let server = await serve(data, config)
  const code = await waitFor(() => /code=([\w-]+)/.exec(server.output())?.[1])
  const headers = {
    cookie: `jv_session=${await becomeAlice(URL, code)}`,
    origin: URL,
    accept: 'application/json',
  }

  /** A GET, or with a body a POST, as Alice. */
  const api = async <T>(path: string, body?: object): Promise<T> => {
    const answer = await fetch(URL + path, {
      headers,
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
    })
    const text = await answer.text()
    assert.ok(answer.ok, `${path}: ${text}`)
    return JSON.parse(text) as T
  }
  const until = (id: number, holds: (run: ShownRun) => unknown) =>
    waitFor(async () => {
      const run = await api<ShownRun>(paths.claudeRun(id))
      assert.ok(holds(run) || !run.ended, `${run.state}: ${run.text}`)
      return Boolean(holds(run)) && run
    })
  const newest = async () => (await api<{ runs: ShownRun[] }>(paths.claude())).runs[0]!.id
  const write = (name: string, settings: object = {}) => {
    mkdirSync(join(data, 'environments'), { recursive: true })
    writeFileSync(
      join(data, 'environments', `${name}.yaml`),
      stringify({ ...ENVIRONMENT, ...settings }),
    )
  }
  const settled = (name: string, state = 'running') =>
    waitFor(async () => {
      const found = await api<{ state: string }>(paths.environment(name))
      if (state !== 'failed') assert.is.not(found.state, 'failed', JSON.stringify(found))
      return found.state === state
    })
  const stopServer = async (signal: NodeJS.Signals) => {
    server.child.kill(signal)
    await once(server.child, 'exit')
  }

  return {
    ...{ data, lab, anthropic, headers, api, until, newest },
    ended: (id: number) => until(id, (run) => run.ended),
    write,
    settled,
    async build(name: string, settings: object = {}, state = 'running') {
      write(name, settings)
      await api(paths.environmentAction(name, 'build'), {})
      await settled(name, state)
    },
    /** Confirms the request that an answer names. */
    async approve({ approval }, typed = '') {
      const body = new URLSearchParams({ typed })
      const options = { method: 'POST', body, headers: { ...headers, accept: 'text/html' } }
      const answer = await fetch(`${URL}${approval.url}/approve`, options)
      assert.ok(answer.ok, await answer.text())
    },
    async dispatch(more: object = {}) {
      await api(paths.claude(), { environment: 'box', prompt: 'Do it.', ...more })
      return newest()
    },
    async killAndRestart() {
      await stopServer('SIGKILL')
      server = await serve(data, config)
    },
    /** Resident memory in MB and CPU time in seconds of the server. */
    load() {
      const read = (file: string) => readFileSync(`/proc/${server.child.pid}/${file}`, 'utf8')
      const [user, system] = read('stat').split(') ')[1]!.split(' ').slice(11).map(Number)
      return {
        mb: Math.round(Number(/VmRSS:\s*(\d+)/.exec(read('status'))![1]) / 1024),
        cpu: (user! + system!) / 100,
      }
    },
    async close() {
      await stopServer('SIGTERM')
      await Promise.all([lab.stop(), anthropic.close()])
      rmSync(data, { recursive: true, force: true })
    },
  }
}

export type Stage = Awaited<ReturnType<typeof openStage>>

/** Runs a command as root of the container. Its cable is named after its first process. */
export const inBox = ({ lab }: Stage, script: string, box = 'box') => {
  const { ip } = lab.world.guests.find(({ name }) => name === box)!.net
  const pid = /dev jv(\d+)/.exec(execFileSync('ip', ['route', 'get', ip]).toString())![1]!
  return execFileSync('nsenter', ['-t', pid, '-m', '-p', 'sh', '-c', script]).toString()
}
export const counted = (db: Db) =>
  db.first(`select sum(tokens_in) as "in", sum(tokens_out) as out, sum(cache_read) as cacheRead,
    sum(cache_write) as cacheWrite from llm_calls`)
export const lastRequest = ({ anthropic }: Stage) =>
  JSON.stringify(anthropic.asked.at(-1)!.body.messages)
