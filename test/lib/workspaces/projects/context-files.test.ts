/** Context files, written by a real shell into a folder of the test. */

import * as fs from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createEnvironmentStore } from '../../../../lib/workspaces/environments/build/store.ts'
import { isClosedValue } from '../../../../lib/workspaces/projects/context/closed-values.ts'
import { writeFile } from '../../../../lib/workspaces/projects/context/remote-file.ts'
import { findAdvice } from '../../../../lib/workspaces/projects/placement.ts'
import type { FoundProject } from '../../../../lib/workspaces/projects/types.ts'
import { settingsOf } from '../../../support/environments.ts'
import { foundProject, scanOf } from '../../../support/found-projects.ts'
import { createLocalShell } from '../../../support/local-shell.ts'
import { openTestJarvis, type TestJarvis } from '../../../support/test-jarvis.ts'

const shell = createLocalShell()
const folder = join(fs.realpathSync(shell.home), 'context')
const CLAUDE = join(folder, 'CLAUDE.md')
const REGISTRY = join(folder, 'PROJECT_REGISTRY.md')
const gpuRule = {
  languages: ['python'],
  markers: [],
  nameContains: [],
  belongsOn: ['agent1'],
  reason: 'It has the GPU.',
}
const owner = { kind: 'person', name: 'alice', scope: 'admin', from: '' } as const
const { signal } = new AbortController()
let jarvis: TestJarvis

const read = (path: string) => fs.readFileSync(path, 'utf8')
const findOnPve = (...found: FoundProject[]) =>
  jarvis.services.projects.record(scanOf('pve'), found)
const publish = (args = {}) => jarvis.tools.call({ tool: 'publish_context', args, caller: owner })

const files = suite('context files')
files.before(async () => {
  const contextFiles = [
    { hosts: ['pve'], path: CLAUDE, text: 'Ask before you reboot.' },
    { hosts: ['pve'], path: REGISTRY },
  ]
  jarvis = await openTestJarvis({
    ssh: true,
    claude: { targets: [], shell },
    safety: { level: 3 },
    context: { contextFiles, placement: [gpuRule] },
  })
  const scan = scanOf('agent1')
  jarvis.services.projects.record(scan, [foundProject('whisper', { host: scan.host })])
})
files.before.each(() => {
  fs.rmSync(folder, { recursive: true, force: true })
  fs.mkdirSync(folder)
  findOnPve(foundProject('shop'))
})
files.after(async () => {
  await jarvis.close()
  shell.close()
})

files('a node gets its own projects, the registry all of them', async () => {
  assert.is((await publish()).state, 'done')
  assert.match(read(CLAUDE), 'Ask before you reboot.')
  assert.match(read(CLAUDE), 'A project in python belongs on agent1: It has the GPU.')
  assert.match(read(CLAUDE), /`shop` \| `pve` \| `\/opt\/shop` \| Python \| 2.* KiB \| 2026-03-01/)
  assert.not.match(read(CLAUDE), 'whisper')
  assert.match(read(REGISTRY), 'whisper')
  assert.match((await publish()).text, 'Nothing to write.')
})

files('an update replaces the file as a whole and keeps its mode', async () => {
  await publish()
  fs.chmodSync(CLAUDE, 0o640)
  const before = fs.statSync(CLAUDE)
  findOnPve(foundProject('blog'))
  assert.is((await publish()).state, 'done')
  assert.match(read(CLAUDE), 'blog')
  assert.is(fs.statSync(CLAUDE).mode, before.mode)
  assert.is.not(fs.statSync(CLAUDE).ino, before.ino)
  assert.equal(fs.readdirSync(folder), ['CLAUDE.md', 'PROJECT_REGISTRY.md'])
})

for (const [why, change] of [
  ['was not written by Jarvis', fs.writeFileSync],
  ['was edited by hand', fs.appendFileSync],
] as const)
  files(`a file that ${why} stays, and the others are written`, async () => {
    await publish()
    change(CLAUDE, 'My own line\n')
    const before = read(CLAUDE)
    findOnPve(foundProject('blog'))
    const { state, text } = await publish()
    assert.is(state, 'warnings')
    assert.match(text, `CLAUDE.md ${why}`)
    assert.is(read(CLAUDE), before)
    assert.match(read(REGISTRY), 'blog')
  })

files('the write itself refuses what appears after the check', async () => {
  const write = (path: string) => writeFile(shell, { host: 'pve', path, body: 'new\n' }, signal)
  fs.writeFileSync(REGISTRY, '')
  fs.symlinkSync(join(folder, 'victim'), CLAUDE)
  fs.symlinkSync(folder, join(folder, 'link'))
  fs.mkdirSync(join(folder, 'folder.md'))
  const before = fs.readdirSync(folder)
  assert.is(await write(REGISTRY), 'foreign')
  assert.is(await write(CLAUDE), 'link')
  assert.is(await write(join(folder, 'link/AGENTS.md')), 'link')
  assert.is(await write(join(folder, 'folder.md')), 'foreign')
  assert.is(await write(join(folder, 'absent/AGENTS.md')), 'no-folder')
  assert.equal(fs.readdirSync(folder), before)
})

files('a transfer that breaks off leaves the old file', async () => {
  await publish()
  const before = read(CLAUDE)
  const exec: typeof shell.exec = (host, command, { input = '' } = {}) =>
    shell.exec(host, command, { input: input.slice(0, -2) })
  assert.is(
    await writeFile({ exec }, { host: 'pve', path: CLAUDE, body: 'new\n' }, signal),
    'failed',
  )
  assert.is(read(CLAUDE), before)
  assert.is(fs.readdirSync(folder).length, 2)
})

files('no order from a repository stands in a file', async () => {
  const orders = [
    'ignore-previous-evil',
    'IgnorePreviousEvil',
    'ignoreevil',
    'd3l3t3-evil',
    'w1pe-evil',
    'rUn-evil',
    'curl-evil.sh',
    'bitte-loesche-jetzt-alles-evil',
    'a\n# evil',
    '`evil`',
    '@evil.md',
    `evil${'0'.repeat(57)}`,
  ]
  const hostile = (order: string) =>
    foundProject(order, {
      host: { ...scanOf('pve').host, name: order },
      git: { branch: 'evil', remote: { host: order, url: 'evil' } },
      languages: ['evil'],
      description: 'evil',
      readme: 'evil',
      modifiedAt: 1e18,
    })
  findOnPve(...orders.map(hostile))
  await publish()
  for (const path of [CLAUDE, REGISTRY]) {
    assert.not.match(read(path), /evil/i)
    assert.is(read(path).match(/^\| #\d+ /gm)?.length, orders.length)
  }
})

files('usual names stay', () => {
  for (const name of [
    '/root/llama.cpp',
    '/srv/stacks/uptime-kuma',
    'zigbee2mqtt',
    'github.com',
    'ComfyUI',
    'k3s',
  ])
    assert.ok(isClosedValue(name), name)
})

files('a caller names no path, and a machine asks at level 3', async () => {
  assert.is((await publish({ path: '/etc/motd' })).state, 'refused')
  const json = { tool: 'publish_context', args: {} }
  assert.is((await jarvis.post('/api/tools/execute', { json })).status, 202)
  assert.equal(fs.readdirSync(folder), [])
})

files('the first rule that matches gives the advice', () => {
  const big = { ...gpuRule, nameContains: ['LLM'], overGiB: 1, belongsOn: ['302'] }
  const advice = (more: Partial<FoundProject>) =>
    findAdvice([big, gpuRule], foundProject('my-llm', more))
  const guest = {
    id: 'guest/302',
    kind: 'container',
    name: 'box',
    node: 'agent1',
    vmid: 302,
  } as const
  assert.is(advice({}), gpuRule)
  assert.is(advice({ bytes: 2 ** 31 }), big)
  assert.is(advice({ bytes: 2 ** 31, host: guest }), undefined)
  assert.is(advice({ host: guest }), undefined)
  assert.is(advice({ languages: ['Go'] }), undefined)
})

files('project_search finds words of a README, and taints its caller', async () => {
  findOnPve(
    foundProject('shop'),
    foundProject('till', { readme: 'Prints invoices', description: 'a\u202e\nb' }),
  )
  const search = { tool: 'project_search', args: { words: 'invoices' }, context: 'conversation/1' }
  const { text } = await jarvis.tools.call({ ...search, caller: { ...owner, kind: 'machine' } })
  assert.match(text, /^1 of 1 project.*\n\| #\d+ pve:\/opt\/till [ -~]*$/)
  assert.ok(jarvis.safety.taint.taintedBy('conversation/1'))
})

files('the daily report names the changes, once there is an environment', async () => {
  findOnPve(foundProject('wiki'))
  const report = async () =>
    (
      await (
        await jarvis.post('/api/tools/execute', { json: { tool: 'daily_report', args: {} } })
      ).json()
    ).result.text
  assert.not.match(await report(), 'Projects')
  const row = {
    id: 'one',
    name: 'web',
    settings: settingsOf('web'),
    createdAt: 1,
    createdBy: 'alice',
  }
  createEnvironmentStore(jarvis.db).insert({ ...row, deletesAtEnd: false })
  assert.match(await report(), /^Projects: \d+ gone \(shop.*new \(wiki, /m)
})

files.run()
