/** The life of an environment in a browser, with curl and on the command line. */

import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Client } from '@modelcontextprotocol/sdk/client/index.js'
import { StreamableHTTPClientTransport } from '@modelcontextprotocol/sdk/client/streamableHttp.js'
import type { Transport } from '@modelcontextprotocol/sdk/shared/transport.js'
import type { Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { holds, openChromium, openPage, pause } from '../browser/browser.ts'
import { launch, root, run } from '../cli/driver.ts'
import { alice } from '../support/cast.ts'
import { noContainers } from '../support/containers.ts'
import { CHROMIUM, missing, suiteNeeding } from '../support/requirements.ts'
import { type Installation, install, SECRET } from './installation.ts'

const flows = suiteNeeding<{ t: Installation; began: number }>(
  'the life of an environment',
  noContainers() ?? missing(CHROMIUM) ?? missing('curl'),
)
flows.before(async (context) => {
  context.began = performance.now()
  context.t = await install()
})
flows.after(({ t }) => t?.close())

const FILE = 'platform: { template: debian-12 }\n'

const exec = async (program: string, ...args: string[]) =>
  (await promisify(execFile)(program, args)).stdout
const guestOf = ({ lab }: Installation, name: string) =>
  lab.world.guests.find((guest) => guest.name === name)

/** Runs a command in the environment with OpenSSH. */
const ssh = (t: Installation, name: string, command: string) => {
  const options = [
    '-F/dev/null',
    '-oBatchMode=yes',
    '-oStrictHostKeyChecking=no',
    '-oUserKnownHostsFile=/dev/null',
  ]
  return exec('ssh', ...options, '-i', t.keyFile, `dev@${guestOf(t, name)!.net.ip}`, command)
}

/** Waits up to three minutes until the list says so. */
const listed = async (t: Installation, name: string, state: string) => {
  for (let tries = 0; ; tries++) {
    const list = await t.jarvis(['environments'])
    if (new RegExp(`^${name} +${state}`, 'm').test(list)) return
    assert.ok(tries < 600 && !list.includes('failed'), list)
    await pause(300)
  }
}

/** An answer may first name the approval that has tainted its caller. */
const APPROVAL = /.*approvals(?:\/| approve )(\d+)/s

/** Approves the request that an answer names, as a person on a terminal. */
const approve = (t: Installation, answer: string, typed: unknown = 'yes') => {
  const id = APPROVAL.exec(answer)?.[1]
  assert.ok(id, answer)
  return t.jarvis(['approvals', 'approve', id], { answers: [alice.password, String(typed)] })
}
const ask = async ({ env }: Installation, ...words: string[]) =>
  (await run(['environments', ...words, '--json'], { env })).out

const writeFile = async (t: Installation, name: string, text: string) => {
  await t.jarvis(['environments'])
  writeFileSync(join(t.data, `environments/${name}.yaml`), text)
}

const secondsSince = (began: number) => Math.round((performance.now() - began) / 1000)

flows('from bare Debian to a first environment', async ({ t, began }) => {
  await writeFile(t, 'first', FILE)
  await approve(t, await ask(t, 'create', 'first'))
  await listed(t, 'first', 'running')
  const first = secondsSince(began)
  // The new environment is a bare Debian system, so it shows how long Node takes to install on one.
  const apt =
    'sudo DEBIAN_FRONTEND=noninteractive apt-get -qqy --no-install-recommends install git nodejs npm'
  await ssh(t, 'first', `${apt} --download-only`)
  const installing = performance.now()
  await ssh(t, 'first', apt)
  const node = secondsSince(installing)
  const cloning = performance.now()
  await exec(
    'sh',
    '-ec',
    'git clone -q "$0" "$1"; cd "$1"; npm ci --prefer-offline --no-audit',
    root,
    join(t.folder, 'clone'),
  )
  const packages = secondsSince(cloning)
  console.log(
    `\nCOUNT seconds for Node + npm ci + set-up and first build: ${node} + ${packages} + ${first} = ${node + packages + first} (target 300)`,
  )
  await approve(t, await ask(t, 'destroy', 'first'), guestOf(t, 'first')!.vmid)
})

flows('on the command line, with kill -9 during the build', async ({ t }) => {
  await writeFile(t, 'shell', FILE)
  assert.match(await t.jarvis(['environments', 'plan', 'shell']), /POST .*pool=jarvis/)
  await approve(t, await ask(t, 'create', 'shell'))
  await listed(t, 'shell', 'building: Install')
  await t.killAndRestart()
  await listed(t, 'shell', 'running')
  assert.is(await ssh(t, 'shell', 'touch mine; ls'), 'mine\n')
  await approve(t, await ask(t, 'reset', 'shell'))
  await listed(t, 'shell', 'running')
  assert.is(await ssh(t, 'shell', 'ls'), '')
  await approve(t, await ask(t, 'destroy', 'shell'), guestOf(t, 'shell')!.vmid)
  assert.is(guestOf(t, 'shell'), undefined)
})

const WITH_SECRET = `${FILE}provision:
  scripts:
    - { name: store, run: 'echo "$T" | tee /opt/token; ps -ef >/opt/processes', env: { T: '\${TOKEN}' } }
    - { name: print, run: 'echo "token $(cat /opt/token)"' }`

flows('with curl, where a secret shows nowhere', async ({ t }) => {
  const token = await t.jarvis(['token', 'create', '--name', 'script', '--scope', 'operate'])
  const curl = (path: string, ...args: string[]) =>
    exec(
      'curl',
      '-sSm180',
      '--noproxy',
      '*',
      '-H',
      `Authorization: Bearer ${token}`,
      ...args,
      t.url + path,
    )
  const post = (action: string) => curl(`/environments/api/${action}`, '-XPOST')
  const file = ['-d', 'name=api', '--data-urlencode', `text=${WITH_SECRET}`]
  await approve(t, await curl('/environments', ...file))
  assert.match(await curl('/environments/api/file'), /POST .*hostname=api/)
  const [job] = /\/jobs\/\d+/.exec(await approve(t, await post('build')))!
  const stream = await curl(`${job}/live`)
  assert.match(stream, /Install packages.*token \*\*\*.*Save the clean state/s)
  assert.is(await ssh(t, 'api', 'touch mine; cat /opt/token'), `${SECRET}\n`)
  const places = {
    stream,
    page: await curl('/environments/api', '-H', 'Accept: text/html'),
    log: t.output(),
    processes: await ssh(t, 'api', 'cat /opt/processes'),
    database: ['', '-wal']
      .map((end) => readFileSync(join(t.data, `jarvis.db${end}`), 'latin1'))
      .join(),
  }
  for (const [place, text] of Object.entries(places)) assert.not.ok(text.includes(SECRET), place)
  await approve(t, await post('reset'))
  await listed(t, 'api', 'running')
  assert.is(await ssh(t, 'api', 'ls'), '')
  await approve(t, await post('destroy'), guestOf(t, 'api')!.vmid)
  assert.is(guestOf(t, 'api'), undefined)
})

const FAILS_ONCE = `${FILE}provision: { scripts: [{ name: shaky, run: '! mkdir /opt/tried' }] }`

const press = (page: Page, name: string) =>
  page.getByRole('button', { name, exact: true }).first().click()

const buildInBrowser = async (page: Page) => {
  await page.fill('#password', alice.password)
  await press(page, 'Log in')
  await page.fill('#new-name', 'blog')
  await press(page, 'Create file')
  await page.locator('.cm-content').click()
  await page.keyboard.press('Control+A')
  await page.keyboard.press('Delete')
  await page.keyboard.insertText(FAILS_ONCE)
  await press(page, 'Save')
  await page.locator('.done').waitFor()
  assert.match(await page.locator('ol.plan').textContent(), /POST .*hostname=blog/)
  await press(page, 'Build')
  await page.locator('pre.log', { hasText: 'Setting up tmux' }).waitFor()
  await page.getByText('ended with exit code 1').first().waitFor()
  await page.reload()
  await page.getByLabel('Or retry from a step').selectOption('Log in')
  await press(page, 'Retry from step')
}

flows('in a browser', async ({ t }) => {
  const browser = await openChromium()
  try {
    const { page, said } = await openPage(await browser.newPage(), t, '/environments')
    page.setDefaultTimeout(90_000)
    await buildInBrowser(page)
    await listed(t, 'blog', 'running')
    await page.goto(`${t.url}/environments/blog`)
    await press(page, 'Open a terminal')
    await holds(page, "document.querySelector('.xterm-rows')?.textContent.includes('dev@blog')")
    await page.locator('.xterm').click()
    await page.keyboard.type('touch mine; echo made-$((6*7))\n')
    await holds(page, "document.querySelector('.xterm-rows').textContent.includes('made-42')")

    await page.goto(`${t.url}/environments/blog`)
    await press(page, 'Reset')
    await page.click('#approval-verb')
    await page.waitForSelector('#progress[data-is=proven]')
    await listed(t, 'blog', 'running')
    assert.is(await ssh(t, 'blog', 'ls'), '')

    await page.goto(`${t.url}/environments/blog`)
    await press(page, 'Delete')
    await page.fill('#approval-typed', String(guestOf(t, 'blog')!.vmid))
    await page.click('#approval-verb')
    await page.getByText('and its disk are gone').first().waitFor()
    assert.is(guestOf(t, 'blog'), undefined)
    assert.equal(said, [])
  } finally {
    await browser.close()
  }
})

flows('by word and through MCP, from a template, until the lease ends', async ({ t }) => {
  await approve(t, await ask(t, 'prepare', 'scratch'))
  await listed(t, 'scratch-template', 'template for fast builds')
  // The conversation waits for the approval.
  const order = launch(['chat', 'give me a Debian box for two hours'], t.env)
  for (let tries = 0; tries < 300 && !APPROVAL.test(order.err()); tries++) await pause(200)
  await approve(t, order.err())
  await order.ended
  await listed(t, 'scratch', 'running')
  assert.match(await ssh(t, 'scratch', 'git --version'), 'git version')

  await writeFile(t, 'brief', 'extends: scratch\nat_end: stop\nlifetime: 1m')
  const token = await t.jarvis(['token', 'create', '--name', 'agent', '--scope', 'operate'])
  const requestInit = { headers: { authorization: `Bearer ${token}` } }
  const client = new Client({ name: 'agent', version: '1' })
  await client.connect(
    new StreamableHTTPClientTransport(new URL('/mcp', t.url), { requestInit }) as Transport,
  )
  const call = async (name: string) =>
    JSON.stringify(await client.callTool({ name, arguments: { file: 'brief' } }))
  try {
    assert.match(await call('environment_plan'), `/${guestOf(t, 'scratch-template')!.vmid}/clone`)
    await approve(t, await call('environment_create'))
  } finally {
    await client.close()
  }
  await listed(t, 'brief', 'running')
  await listed(t, 'brief', 'stopped')
})

flows.run()
