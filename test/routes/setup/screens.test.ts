/** The three screens of the set-up, through the real server. */

import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text as readText } from 'node:stream/consumers'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Lab } from '../../../lab/lab.ts'
import { LAB_PASSWORD } from '../../../lab/proxmox/access.ts'
import { createCertificates } from '../../../lab/proxmox/certificates.ts'
import { systemClock } from '../../../lib/base/clock.ts'
import { openDb } from '../../../lib/base/db/db.ts'
import { paths } from '../../../lib/base/urls.ts'
import { placeOf } from '../../../lib/cluster/proxmox/tls.ts'
import {
  createAcceptedHosts,
  readAcceptedHosts,
} from '../../../lib/safety/accounts/accepted-hosts.ts'
import { loginByPassword } from '../../../lib/startup/setup/first-connection.ts'
import { readExistingAccess } from '../../../lib/startup/setup/plan.ts'
import { readExisting } from '../../../lib/startup/setup/wizard/proposal.ts'
import { launch, root, withFolder } from '../../cli/driver.ts'
import { startPromptLab } from '../../cli/servers.ts'
import { alice, bob } from '../../support/cast.ts'
import { type SshNodes, startSshNodes } from './ssh-nodes.ts'
import {
  type Browser,
  browser,
  envOf,
  pageWith,
  type Visit,
  welcome,
  withSetup,
} from './visitor.ts'

type Cluster = { lab: Lab; ssh: SshNodes }

const withCluster = (work: (cluster: Cluster) => Promise<unknown>) =>
  withFolder(async (home) => {
    const lab = await startPromptLab()
    const ssh = await startSshNodes(lab, home)
    try {
      await work({ lab, ssh })
    } finally {
      ssh.close()
      await lab.stop()
    }
  })

const withBoth = (work: (it: Visit & Cluster) => Promise<void>) =>
  withCluster((cluster) => withSetup((visit) => work({ ...visit, ...cluster })))

const showPlan = async ({ ask, lab, ssh }: Browser & Cluster, change = {}) => {
  const form = {
    address: lab.nodes[0]!.address,
    password: LAB_PASSWORD,
    way: 'password',
    'role.operate': 'yes',
    sshPort: ssh.port,
  }
  const asked = await ask('/setup/address', { ...form, ...change })
  assert.is(asked.to, '/setup/plan', asked.text)
  const { text } = await ask('/setup/plan')
  const plan = /name="plan" value="(\w+)"/.exec(text)![1]!
  return { text, accept: (more = {}) => ask('/setup/plan', { plan, ssh: 'yes', ...more }) }
}

const listAccess = async ({ nodes: [node], fingerprints }: Lab): Promise<string[]> => {
  const session = await loginByPassword(
    {
      place: placeOf(node!.address),
      trust: { fingerprint: fingerprints[node!.name]! },
      clock: systemClock,
    },
    { user: 'root@pam', password: LAB_PASSWORD },
  )
  const { users, tokens, roles } = await readExistingAccess(session).finally(session.close)
  return [...users, ...tokens, ...roles.keys()].sort()
}

const countOwnTokens = async (lab: Lab): Promise<number> =>
  (await listAccess(lab)).filter((id) => id.includes('!jarvis-')).length

test('one plan connects tokens, SSH and the consents, and a renewal doubles nothing', () =>
  withBoth(async (it) => {
    const { lab, ssh, file, folder } = it
    const { name } = lab.nodes[0]!
    const plan = await showPlan(it, { 'role.manage': 'yes' })
    assert.match(plan.text, lab.fingerprints[name]!)
    assert.match(plan.text, 'SHA256:')
    assert.equal([ssh.gotPassword, await countOwnTokens(lab)], [[], 0])
    const done = await plan.accept({
      crashEvidence: 'yes',
      keepCopies: 'yes',
      keepVersions: 'yes',
      fixesWhenAway: 'yes',
    })
    assert.ok(done.head.get('refresh'), done.text)
    assert.equal(ssh.gotPassword, [name])
    const config = readFileSync(file, 'utf8')
    assert.match(config, 'crashEvidence: true')
    assert.is(config.includes('timeZone: Etc/UTC'), !process.env.TZ)
    assert.ok(existsSync(join(folder, 'data/secrets.file-copies')))
    assert.is(readFileSync(join(folder, 'data/keep-versions'), 'utf8'), 'yes\n')
    assert.match(await pageWith(it, '/', /agent1/), 'See proposed checks')
    assert.match((await it.ask(paths.machines())).text, 'Always wait for me')
    const tested = await it.ask(paths.sshTest(), {})
    assert.is(tested.text.match(/The login works/g)?.length, lab.nodes.length)
    const audit = await it.ask(paths.audit())
    assert.not.match([plan.text, done.text, audit.text, config, ...it.log].join(), LAB_PASSWORD)

    const form = await it.ask('/setup/address?renew=default')
    assert.match(form.text, 'name="role.manage" value="yes" checked')
    assert.match(form.text, `value="${ssh.port}"`)
    assert.is((await (await showPlan(it, { 'role.manage': 'yes' })).accept()).status, 200)
    assert.is(await countOwnTokens(lab), 3)
    assert.match(
      readFileSync(ssh.keysFile, 'utf8'),
      /^ssh-rsa AAAA root@pve\nrestrict,pty \S+ \S+ jarvis\n$/,
    )
  }))

test('a new container does not count as configured, which would cost its plan the consents', () =>
  withFolder((folder) => {
    const env = { JARVIS_CONTAINER: '1', JARVIS_DATA: folder }
    assert.not(readExisting({ file: join(folder, 'jarvis.yaml'), root, env }, undefined).config)
  }))

test('a wrong password leads back to the login, and changes nothing', () =>
  withBoth(async (it) => {
    const refused = await (await showPlan(it, { password: 'hunter2' })).accept()
    assert.is(refused.status, 401)
    assert.match(refused.text, 'Proxmox refused the password of root@pam.')
    assert.match(refused.text, `value="${it.lab.nodes[0]!.address}"`)
    assert.not.match(refused.text, 'hunter2')
    assert.equal(
      [it.ssh.gotPassword, existsSync(it.file), await countOwnTokens(it.lab)],
      [[], false, 0],
    )
  }))

test('no request precedes the acceptance, and a second factor is asked for on the plan', () =>
  withBoth(async (it) => {
    const { nodes } = createCertificates([{ name: 'pve', ip: '127.0.0.1' }], Date.now())
    const passwords: unknown[] = []
    const node = createServer(nodes.get('pve')!, async (request, response) => {
      const form = new URLSearchParams(await readText(request))
      passwords.push(form.get('password'))
      response.writeHead(form.has('tfa-challenge') ? 401 : 200, {
        'content-type': 'application/json',
      })
      response.end(JSON.stringify({ data: { ticket: 'PVE:!tfa!x', NeedTFA: 1 } }))
    })
    await once(node.listen(0, '127.0.0.1'), 'listening')
    try {
      const plan = await showPlan(it, {
        address: `127.0.0.1:${(node.address() as AddressInfo).port}`,
      })
      assert.equal(passwords, [])
      assert.match((await plan.accept()).text, 'name="otp"')
      assert.match((await plan.accept({ otp: '123456' })).text, 'the password or the code')
      assert.is(passwords.at(-1), 'totp:123456')
    } finally {
      node.close()
    }
  }))

test('an older plan is refused, and a changed host key gets no password', () =>
  withBoth(async (it) => {
    const [older, newer] = [await showPlan(it), await showPlan(it)]
    assert.is((await older.accept()).status, 409)
    it.ssh.replaceHostKey(it.lab.nodes[0]!.name)
    assert.match((await newer.accept()).text, 'has changed to SHA256:')
    assert.equal(it.ssh.gotPassword, [])
    assert.match(await pageWith(it, '/', /agent1/), 'Connect SSH')
  }))

test('a certificate that changes after the plan gets no password', () =>
  withBoth(async (it) => {
    const place = { nodes: 1, host: '127.0.0.72' }
    const first = await startPromptLab(place)
    const plan = await showPlan({ ...it, lab: first }).finally(first.stop)
    const second = await startPromptLab({ ...place, port: placeOf(first.nodes[0]!.address).port })
    assert.match(
      (await plan.accept().finally(second.stop)).text,
      'another certificate than the accepted one',
    )
  }))

test('a node that refuses SSH is named, and the others work', () =>
  withBoth(async (it) => {
    it.ssh.refusing.add('agent1')
    const done = await (await showPlan(it)).accept()
    assert.match(done.text, /agent1 \(.*\) refuses the login/)
    assert.not.ok(done.head.get('refresh'))
    assert.not.ok(it.ssh.gotPassword.includes('agent1'))
    await pageWith(it, '/', /agent1/)
    assert.is((await it.ask(paths.sshTest(), {})).text.match(/The login works/g)?.length, 3)
  }))

test('existing tokens need no password, and nothing is done without consent', () =>
  withBoth(async (it) => {
    const plan = await showPlan(it, { way: 'hand', password: '' })
    assert.match(plan.text, 'pveum role add JarvisOperate')
    assert.match(plan.text, 'restrict,pty ssh-ed25519')
    const { id, secret } = it.lab.tokens.audit
    assert.is((await plan.accept({ 'id.audit': id, 'secret.audit': '0-0' })).status, 401)
    const done = await plan.accept({
      ssh: '',
      'id.audit': id,
      'secret.audit': secret,
      'id.operate': id,
      'secret.operate': secret,
    })
    assert.match(done.text, 'The role operate lacks')
    assert.not.match(readFileSync(it.file, 'utf8'), /ssh:|crashEvidence/)
    assert.not.ok(existsSync(join(it.folder, 'data/secrets.file-copies')))
  }))

test('a plan that fails takes back its users and tokens, and can be accepted again', () =>
  withBoth(async (it) => {
    const before = await listAccess(it.lab)
    const plan = await showPlan(it)
    mkdirSync(`${it.file}.new`)
    assert.ok((await plan.accept()).status >= 400)
    assert.equal(await listAccess(it.lab), before)
    rmSync(`${it.file}.new`, { recursive: true })
    assert.is((await plan.accept()).status, 200)
  }))

test('a stranger gets nowhere, and the owner goes on after a restart at each screen', () =>
  withCluster((cluster) =>
    withSetup(
      async (it) => {
        const stranger = browser(it.url)
        assert.match((await stranger.ask('/welcome')).text, 'proves that this server is yours')
        assert.is((await stranger.ask('/welcome', { ...bob, code: 'guess' })).status, 401)
        for (const path of ['/setup/address', '/setup/plan', '/setup/demo']) {
          const { status, to } = await stranger.ask(path, { demo: 'enter' })
          assert.ok(status === 401 || /^\/(login|welcome)/.test(to ?? ''), path)
        }
        const code = it.code()
        await it.restart()
        assert.match(
          (await it.ask('/welcome', { ...alice, code })).text,
          'Each start prints a new one',
        )
        await welcome(it, it.code())
        await it.restart()
        const plan = await showPlan({ ...it, ...cluster })
        await it.restart()
        const late = await plan.accept()
        assert.is(late.status, 409)
        assert.match(late.text, 'Enter the login again.')
        assert.is(await countOwnTokens(cluster.lab), 0)
      },
      { hasAccount: false },
    ),
  ))

test('after a kill in the middle of the plan, the next attempt replaces its tokens', () =>
  withCluster(({ lab, ssh }) =>
    withFolder(async (folder) => {
      const env = envOf(folder)
      let child = launch(['serve'], env)
      try {
        const link = new URL(/http\S+code=\S+/.exec(await child.said(/http\S+code=\S+/))![0])
        const it = { ...browser(link.origin), lab, ssh }
        await welcome(it, link.searchParams.get('code')!)
        const plan = await showPlan(it)
        ssh.beforeLogin = async () => void child.process.kill('SIGKILL')
        await plan.accept().catch(() => child.ended)
        assert.equal([await countOwnTokens(lab), existsSync(env.JARVIS_CONFIG)], [2, false])
        ssh.beforeLogin = async () => {}
        child = launch(['serve'], { ...env, JARVIS_PORT: link.port })
        await child.said(/Jarvis is ready/)
        assert.match((await it.ask('/setup/address')).text, 'The last set-up did not finish.')
        await (await showPlan(it)).accept()
        await pageWith(it, '/', /agent1/)
        assert.is(await countOwnTokens(lab), 2)
      } finally {
        child.process.kill('SIGKILL')
        await child.ended
      }
    }),
  ))

test('the demo outlasts a restart, and leads back to the set-up with the same login', () =>
  withBoth(async (it) => {
    assert.is((await it.ask('/setup/demo', { demo: 'enter' })).status, 200)
    await pageWith(it, '/', />DEMO</)
    await it.restart()
    await pageWith(it, '/', /Connect your cluster/)
    await pageWith(it, paths.lab(), /Connect your cluster/)
    const host = { kind: 'name', value: 'jarvis.test', tellsVisitors: false } as const
    const demo = await openDb(join(it.folder, 'data/lab/jarvis.db'))
    createAcceptedHosts(demo, systemClock).accept(host)
    demo.close()
    const invited = await it.ask('/settings/invitations', {
      role: 'admin',
      password: alice.password,
    })
    const guest = browser(it.url)
    await guest.ask('/invitation', {
      code: /code=([\w-]+)/.exec(invited.text)![1]!,
      ...bob,
      again: bob.password,
    })
    assert.is((await guest.ask('/setup/demo', { demo: 'leave' })).status, 403)
    const phone = browser(it.url)
    await phone.ask('/login', { ...alice })
    assert.is((await phone.ask('/setup/demo', { demo: 'leave' })).status, 200)
    await pageWith(phone, '/setup/address', /Try the demo/)
    const own = await openDb(join(it.folder, 'data/jarvis.db'))
    assert.equal(readAcceptedHosts(own), [host])
    own.close()
    await (await showPlan(it)).accept()
    assert.not.match(await pageWith(it, '/', /agent1/), '>DEMO<')
    assert.is((await it.ask('/setup/demo', { demo: 'enter' })).status, 409)
  }))

test.run()
