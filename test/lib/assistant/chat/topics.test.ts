/** Questions by topic and object, without a model: the whole server on the simulated cluster. */

import { readFileSync } from 'node:fs'
import fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Chat, LiveTurn } from '../../../../lib/assistant/chat/chat.ts'
import { createIntents } from '../../../../lib/assistant/chat/intents.ts'
import { snapshotLookups } from '../../../../lib/assistant/chat/lookups/index.ts'
import { extrasOf } from '../../../../lib/assistant/chat/text.ts'
import { minutes } from '../../../../lib/base/clock.ts'
import type { Requester } from '../../../../lib/base/requester.ts'
import { lookupsOf } from '../../../../routes/chat/lookups/index.ts'
import { createRules } from '../../../../routes/chat/rule-answers.ts'
import { converse, desk, openConversation, said } from '../../../support/chat.ts'
import { openStage } from '../../../support/stage.ts'
import { openTestJarvis, type TestJarvis } from '../../../support/test-jarvis.ts'
import { openLab } from '../../../support/test-lab.ts'
import { until } from '../../../support/until.ts'
import { household } from './scenes.ts'

const topics = suite<{ jarvis: TestJarvis }>('topics')
topics.before(async (t) => {
  t.jarvis = await openTestJarvis({ probes: 'all', ssh: true })
  await t.jarvis.cluster.refresh()
  await until(() => t.jarvis.services.sites.find(undefined)!.guestAddresses.of(300) !== undefined)
})
// A test that computes for long holds up the polls, and answers would then begin with "Stale".
topics.before.each((t) => t.jarvis.cluster.refresh())
topics.after((t) => t.jarvis.close())

const extras = (turn: LiveTurn) => extrasOf(turn.steps[0]!)
const flat = (turn: LiveTurn) => said(turn).replaceAll('\u2009', ' ')

/** The last turn of a conversation. */
const lastTurn = async (jarvis: { chat: Chat }, ...messages: string[]) => {
  let turn: LiveTurn | undefined
  for (const message of messages)
    turn = await converse(jarvis, message, turn && { conversation: turn.conversation })
  return turn!
}

topics('messages as owners type them find their topic and object, and none acts', async (t) => {
  const rules = createRules(t.jarvis.services)
  const lines = readFileSync(new URL('./topics.txt', import.meta.url), 'utf8')
    .split('\n')
    .filter((line) => line && !line.startsWith('#'))
  const found = lines.map((line) => {
    const [messages = ''] = line.split(' | ')
    const earlier: { question: string; answer: string }[] = []
    const answers = messages.split(' >> ').map((question) => {
      const answer = rules.answer(question, { reader: { caller: desk }, earlier })
      earlier.push({ question, answer: answer?.text ?? '' })
      return answer
    })
    const { call, page, offers } = answers.at(-1) ?? {}
    return `${messages} | ${call?.tool ?? page?.text ?? (offers ? `[${offers.join('] [')}]` : '-')}`
  })
  assert.ok(lines.length > 300)
  assert.equal(
    found.filter((line, i) => line !== lines[i]),
    [],
  )
})

topics('facts that only the page of a guest or node shows are read from Proxmox', async (t) => {
  for (const [question, answer, href] of [
    ['list snapshots for 100', /before-24-04 \(\d+ d ago\)/, '/guests/100'],
    ['ip of the twingate lxc?', /^300 twingate: 127\.\d+\.\d+\.\d+\./, '/guests/300'],
    ['does adguard autostart', /^302 adguard: starts at boot/, '/guests/302'],
    ['kernal on agent', /^agent: Proxmox VE 9\.[\d.]+, kernel 6\./, '/nodes/agent'],
    ['smart status pve pls', /nvme0n1.*SMART PASSED, 97 % life left/, '/nodes/pve'],
    ['what isos do i have', /iso\/ubuntu/, '/nodes#panel-storage'],
    ['when is the next backup of 302', /1 backup job\.\n02:00, next in/, '/guests/302'],
    ['how many backups of 302', /It has 3 backups\. The oldest: \d+ \w+ 02:00/, '/guests/302'],
    ['oldest backup of 303', /No backup of it was found\.\n```/, '/guests/303'],
    ['what changed on adguard', /No change of .* of adguard is recorded/, '/guests/302'],
    ['when is the next backup of 303', /0 backup jobs/, '/guests/303'],
  ] as const) {
    const turn = await lastTurn(t.jarvis.services, question)
    assert.equal([turn.state, turn.model, extras(turn).page?.href], ['done', 'rules', href])
    assert.match(flat(turn), answer)
  }
  assert.equal(t.jarvis.writes, [])
})

topics('every topic answers its own button, and its page exists', async (t) => {
  for (const lookup of [...snapshotLookups, ...lookupsOf(t.jarvis.services)]) {
    const of = lookup.guest ? ' of 302 adguard' : lookup.node ? ' of pve' : ''
    const button = `${lookup.title}${lookup.store && !of ? ' of cluster-backup' : of}`
    const turn = await lastTurn(t.jarvis.services, button)
    assert.equal([turn.state, extras(turn).page?.text], ['done', button], turn.why)
    assert.not.match(said(turn), /undefined|NaN|\[object/)
    const page = await t.jarvis.get(lookup.page, 'alice', 'text/html')
    assert.is(page.status, 200, lookup.page)
  }
})

topics('two topics come back as buttons, and an answer links its page', async (t) => {
  const turn = await lastTurn(t.jarvis.services, 'how is the network')
  assert.equal(extras(turn), { offers: ['Traffic', 'Network interfaces'] })
  const { conversation } = await lastTurn(t.jarvis.services, 'ram of adguard', 'tell me a joke')
  const page = await (await t.jarvis.get(`/chat/${conversation}`, 'alice', 'text/html')).text()
  assert.match(page, '<a href="/guests/302">Memory of 302 adguard</a>')
  assert.match(page, '<a href="/settings/models">Settings, Models</a>')
})

topics('a refusal names the nearest topic, the unknown name or the page', async (t) => {
  const advice = await lastTurn(t.jarvis.services, 'how much ram should homeassistant have ideally')
  assert.is(extras(advice).offers?.[0], 'Memory of 303 homeassistant')
  assert.match(said(await lastTurn(t.jarvis.services, 'is plex running')), 'storage called "plex"')
  assert.is(
    extras(await lastTurn(t.jarvis.services, 'any terminals open')).page?.href,
    '/terminals',
  )
  assert.match(
    said(await lastTurn(t.jarvis.services, 'dont restart adguard')),
    /^Nothing was changed/,
  )
})

topics('a viewer gets no audit rows and no look-up that needs more rights', async (t) => {
  const caller: Requester = { kind: 'machine', name: 'screen', scope: 'view', from: '' }
  assert.match(
    said(await converse(t.jarvis.services, 'audit log', { caller })),
    'needs the right to operate',
  )
  assert.match(
    said(await converse(t.jarvis.services, 'what is claude doing', { caller })),
    /may not use claude_status|only read|not allowed|scope/,
  )
})

topics('a loose order is a button, which runs only while the name fits the VMID', async (t) => {
  const [offer] = extras(await lastTurn(t.jarvis.services, 'is ubuntu up', 'ok then fire it up'))
    .offers!
  assert.equal([offer, t.jarvis.writes], ['start 100 (Ubuntu-Desktop)', []])
  const { order } = createIntents()
  assert.equal(order(offer!, household())?.call, { tool: 'guest_start', args: { vmid: 100 } })
  assert.is(order('start 100 (adguard)', household())?.call, undefined)
})

topics('"yes" repeats an offer, and a snapshot keeps the name that was given', async (t) => {
  const turn = await lastTurn(t.jarvis.services, 'bounce adguard', 'yes')
  assert.equal([extras(turn).offers, t.jarvis.writes], [['restart 302 (adguard)'], []])
  assert.match(said(turn), 'To confirm, press the button')
  const { call } = createIntents().order('snapshot 302 and call it pre-upgrade', household())!
  assert.equal(call?.args, { vmid: 302, name: 'pre-upgrade' })
})

topics('totals and running backups are said, not left to the reader', () => {
  const ask = (question: string) =>
    createIntents().answer(question, household())!.text.replaceAll('\u2009', ' ')
  assert.match(ask('total ram in the cluster?'), 'Together: 50.5 GiB of 124 GiB')
  assert.match(ask('is a backup running right now'), /^Running: vzdump 302 on pve/)
  assert.match(ask('which one has the oldest backup'), /first: 100 Ubuntu-Desktop never, 303/)
})

topics('an answer says so if the rules did not know every word', () => {
  const ask = (question: string) => createIntents().answer(question, household())!
  for (const question of [
    'is memory overcommitted on pve',
    'why is pve using so much ram',
    'is the ram ecc',
  ]) {
    assert.ok(ask(question).isUnsure, question)
    assert.match(ask(question).text, 'may not be all that you asked')
  }
  assert.not.ok(ask('how much ram does pve use').isUnsure)
})

topics('no mix of words makes a question act or throw', ({ jarvis }) => {
  const lookups = lookupsOf(jarvis.services)
  const intents = createIntents(lookups)
  const words = [...snapshotLookups, ...lookups].flatMap(({ words, weak }) =>
    `${words} ${weak ?? ''}`.replaceAll('_', ' ').split(/\s+/),
  )
  const others = 'adguard pve local 303 it and not is why last night restart ? , most vm'.split(' ')
  const word = fc.oneof(fc.constantFrom(...words), fc.constantFrom(...others))
  const message = fc.array(word, { maxLength: 8 }).map((some) => some.join(' '))
  fc.assert(
    fc.property(message, message, (before, question) => {
      const earlier = [{ question: before, answer: '' }]
      const world = { ...household(), earlier, reader: { caller: desk } }
      const answer = intents.answer(question, world) ?? intents.suggest(question, world)
      assert.is(answer.call, undefined)
      assert.not.match(answer.text, /undefined|NaN|\[object/)
    }),
    { seed: 28, numRuns: 500 },
  )
})

topics(
  'with a model, it gets causes, advice and loose orders, and the rules get facts',
  async () => {
    const jarvis = await openConversation({ probes: 'all', llmConfig: { claude: undefined } })
    try {
      for (const message of ['why is adguard down', 'adguard hangs again, bounce it']) {
        jarvis.llm.play({ llama: [{ text: 'Let me see.' }] })
        assert.match((await lastTurn(jarvis, message)).model!, /^local/)
      }
      assert.is((await lastTurn(jarvis, 'whats stopped')).model, 'rules')
    } finally {
      await jarvis.shut()
    }
  },
)

topics('"why did it go down" tells the crash and its repair', async () => {
  const stage = await openStage({ probes: 'all', seed: 1 })
  const why = async () => said(await lastTurn(stage, 'why did homeassistant go down'))
  try {
    assert.match(await why(), 'I recorded no outage of 303 homeassistant')
    stage.scenarios.on('guest-killed', '303')
    await stage.pass(minutes(1))
    const answer = await why()
    assert.match(
      answer,
      /^303 homeassistant is running.*Incidents:\n- .*303 homeassistant crashed/s,
    )
    assert.not.match(answer, 'backed up')
    const { node, name } = stage.world.guest(103)!
    stage.scenarios.on('node-down', node)
    await stage.pass(minutes(2))
    assert.match(said(await lastTurn(stage, 'is something waiting for me')), 'Open incidents that')
    assert.match(
      said(await lastTurn(stage, `did ${name} have an outage today`)),
      new RegExp(`its present node:\\n.*${node}`),
    )
  } finally {
    await stage.close()
  }
})

topics('a site narrows a question, and answers which guest an order means', async () => {
  const berlin = await openLab()
  const jarvis = await openTestJarvis({ probes: 'all', sites: { berlin } })
  try {
    await jarvis.cluster.refresh()
    assert.match(
      said(await lastTurn(jarvis.services, 'how is berlin?')),
      /^All 4 nodes.* 4 of 5 guests run/,
    )
    assert.match(
      said(await lastTurn(jarvis.services, 'which guests are off in berlin')),
      /^1 of 5.*berlin:100/,
    )
    const snapshots = await lastTurn(jarvis.services, 'snapshots of 100', 'and in berlin?')
    assert.equal(extras(snapshots).page, {
      text: 'Snapshots of berlin:100 Ubuntu-Desktop',
      href: '/guests/berlin%3A100',
    })
    assert.match(
      said(await lastTurn(jarvis.services, 'network interfaces of pve in berlin')),
      'vmbr0',
    )
    const order = await lastTurn(jarvis.services, 'restart 303', 'berlin')
    assert.equal(
      [extras(order).offers, jarvis.writes],
      [['restart berlin:303 (homeassistant)'], []],
    )
  } finally {
    await jarvis.close()
    await berlin.stop()
  }
})

topics.run()
