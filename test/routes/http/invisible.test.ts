/**
 * Invisible characters in the texts of the cluster reach no page, text, JSON, stream, metric or
 * prompt: a model would read what nobody sees.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { addTemplates } from '../../../lab/bring-up.ts'
import { panels } from '../../../lib/base/urls.ts'
import { tools } from '../../../lib/tools/registry.ts'
import { allRoutes } from '../../../routes/index.ts'
import { converse, openConversation } from '../../support/chat.ts'
import { HIDDEN, INVISIBLE, plantInvisible } from '../../support/invisible.ts'
import { clientOf } from '../../support/mcp.ts'

const site = await allRoutes()

type TestJarvis = Awaited<ReturnType<typeof openConversation>>

const hidden = suite<{ jarvis: TestJarvis }>('invisible characters')
hidden.before(async (t) => {
  t.jarvis = await openConversation({ probes: 'all', ssh: true, llmConfig: { claude: undefined } })
  const { jarvis } = t
  assert.ok(plantInvisible(jarvis.lab) > 200)
  addTemplates(jarvis.lab.world, jarvis.lab.world.now())
  await jarvis.cluster.refresh()
  jarvis.bus.emit('guest.renamed', { vmid: 303, from: HIDDEN, to: `x${HIDDEN}` })
  await jarvis.tools.call({
    tool: 'guest_stop',
    args: { vmid: 303 },
    caller: { kind: 'machine', name: `x${HIDDEN}`, scope: 'operate', from: HIDDEN },
    reason: `Because${HIDDEN}`,
  })
  jarvis.memory.remember(
    {
      tier: 'fact',
      text: `It is${HIDDEN} so`,
      source: `a log${HIDDEN}`,
      confidence: 1,
      tainted: true,
    },
    { name: 'butler', kind: 'machine' },
  )
})
hidden.after((t) => t.jarvis?.shut())

/** The start of an endless answer, or all of it. */
const readSome = async (r: Response): Promise<string> => {
  const reader = r.body?.getReader()
  const decoder = new TextDecoder()
  let text = ''
  for (let i = 0; reader && i < 200; i++) {
    const { value, done } = await reader.read()
    if (done) return text
    text += decoder.decode(value, { stream: true })
    if (/event-stream/.test(r.headers.get('content-type') ?? '') && text.includes('data:')) break
    if (r.url.includes('live') || r.headers.get('x-accel-buffering')) break
  }
  await reader?.cancel()
  return text
}

/** Parsed, because JSON can also spell a character as an escape. */
const textsIn = (body: string): string => {
  try {
    return JSON.stringify(JSON.parse(body))
  } catch {
    return body
  }
}

hidden('no route of the site shows them, in any format', async ({ jarvis }) => {
  const { tasks } = jarvis.cluster.snapshot()
  const upid = encodeURIComponent(tasks.find((t) => t.outcome === 'failed')?.upid ?? tasks[0]!.upid)
  const turn = await converse(jarvis, 'is 303 up?')
  const values: Record<string, string[]> = {
    vmid: ['303', '100'],
    node: ['pve'],
    storage: ['local'],
    upid: [upid],
    panel: panels.flatMap((name) => [name, `${name}.txt`]),
    id: ['1', String(turn.conversation)],
    file: ['plain.css'],
  }
  const pathsOf = (path: string): string[] => {
    const name = /:(\w+)/.exec(path)?.[1]
    if (!name) return [path]
    return (values[name] ?? ['1']).flatMap((value) => pathsOf(path.replace(`:${name}`, value)))
  }
  let read = 0
  const shown = new Set<string>()
  for (const route of site.filter((r) => [r.method].flat().includes('get')))
    for (const path of pathsOf(route.path).filter((p) => p !== '/mcp'))
      for (const accept of ['text/html', 'text/plain', 'application/json']) {
        const r = await jarvis.get(path, route.person ? 'alice' : 'admin', accept)
        const body = await readSome(r)
        if (r.status === 200) read += 1
        if (INVISIBLE.test(textsIn(body))) shown.add(`${path} as ${accept}`)
      }
  for (const form of ['html', 'json', 'text', 'wall'])
    for (const panel of panels.filter((p) => form !== 'wall' || p !== 'approvals')) {
      const body = await readSome(await jarvis.get(`/live?panels=${panel}&as=${form}`, 'admin'))
      if (INVISIBLE.test(body)) shown.add(`live ${panel} as ${form}`)
    }
  assert.equal([...shown], [])
  console.log(`COUNT answers without invisible characters: ${read}`)
  assert.ok(read > 150, `${read}`)
})

const args: Record<string, Record<string, unknown>> = {
  guest_status: { vmid: 303 },
  node_status: { node: 'pve' },
  find_tools: { words: 'backup' },
  guest_config: { vmid: 303 },
  guest_inside: { vmid: 303 },
  change_list: { vmid: 303 },
  guest_log: { vmid: 303 },
  guest_docker_logs: { vmid: 103, container: 'monitoring-grafana-1' },
  guest_docker_stats: { vmid: 103 },
  backup_list: { vmid: 302 },
  space_usage: { vmid: 303 },
  load_history: { vmid: 303 },
  node_health: { node: 'pve' },
  network_check: { node: 'pve', to: '303' },
  environment_plan: { file: 'scratch', name: 'box' },
  read_log: { node: 'pve' },
  compose_ps: { host: 'docker' },
  docker_logs: { host: 'docker', container: 'uptime-kuma' },
  memory_search: { question: 'what is so?' },
}

hidden('no tool returns them, over HTTP or MCP', async ({ jarvis }) => {
  const { tasks } = jarvis.cluster.snapshot()
  args.task_log = { upid: tasks[0]!.upid }
  args.incident_status = { incident: jarvis.services.incidents.active()[0].id }
  const { client } = await clientOf(jarvis, 'admin')
  for (const { name } of tools.filter((t) => t.kind === 'read' && !t.hidden)) {
    const json = { tool: name, args: args[name] ?? {} }
    const r = await jarvis.post('/api/tools/execute', { json, as: 'admin' })
    const body = await r.text()
    assert.is(r.status, 200, `${name}: ${body}`)
    assert.not.match(textsIn(body), INVISIBLE, name)
    const result = await client.callTool({ name, arguments: args[name] ?? {} })
    assert.not.match(JSON.stringify(result), INVISIBLE, `${name} over MCP`)
  }
  for (const panel of panels) {
    const { contents } = await client.readResource({ uri: `jarvis://panel/${panel}` })
    assert.not.match(JSON.stringify(contents), INVISIBLE, `${panel} over MCP`)
  }
  const names = await client.complete({
    ref: { type: 'ref/prompt', name: 'why_slow' },
    argument: { name: 'what', value: '' },
  })
  assert.not.match(JSON.stringify(names), INVISIBLE)
})

hidden('no prompt holds them', async ({ jarvis }) => {
  const call = { name: 'read_log', args: { node: 'pve' } }
  jarvis.llm.play({ llama: [{ text: 'A look.', calls: [call] }, { text: `Fine.${HIDDEN}` }] })
  const turn = await converse(jarvis, `please explain${HIDDEN} what you know about the log of pve`)
  assert.is(turn.state, 'done', turn.why)
  assert.ok(jarvis.llm.asked.length > 1)
  for (const { body } of jarvis.llm.asked) assert.not.match(JSON.stringify(body), INVISIBLE)
  assert.not.match(JSON.stringify(turn.steps), INVISIBLE, 'nor does the answer')
})

hidden.run()
