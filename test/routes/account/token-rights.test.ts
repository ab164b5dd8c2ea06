/** A token never has more rights or a longer life than what made it. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours } from '../../../lib/base/clock.ts'
import { type AuthSite, openAuthSite } from '../../support/auth-site.ts'
import { bob } from '../../support/cast.ts'

const rights = suite<AuthSite & { headers: Record<string, string> }>('the rights of tokens')
const BY_ALICE = { by: 'alice', byKind: 'person' } as const

rights.before.each(async (t) => {
  Object.assign(t, await openAuthSite())
  t.headers = { cookie: await t.aliceIsIn() }
  await t.auth.accounts.create(bob)
})
rights.after.each((t) => t.db.close())

const ofBob = (t: AuthSite, expiresAt?: number) =>
  t.auth.tokens.create({ name: 'deploy', scope: 'admin', by: 'bob', expiresAt })
const make = (t: AuthSite, secret: string, form: Record<string, string>, what = 'tokens') =>
  t.ask(`/settings/${what}`, {
    form,
    headers: { authorization: `Bearer ${secret}`, accept: 'application/json' },
  })
const setRole = ({ auth }: AuthSite, role: 'view' | 'admin') =>
  auth.people.setRole(auth.accounts.find('bob')!, role, BY_ALICE)

rights("it follows its owner's role down and up again, with what it has made", async (t) => {
  const { key, secret } = ofBob(t)
  const child = await (await make(t, secret, { name: 'child', scope: 'operate' })).json()
  const scopes = () => [secret, child.secret].map((one) => t.auth.tokens.find(one, '')?.scope)
  const stream = { kind: 'machine', name: 'deploy', scope: 'admin', from: '', token: key } as const
  setRole(t, 'view')
  assert.equal(scopes(), ['view', 'view'])
  assert.not(t.auth.holds(stream))
  const refused = await make(t, secret, { name: 'another' })
  assert.is(refused.status, 403)
  assert.match((await refused.json()).error.next, 'It belongs to bob, who has the role view.')
  const page = await (await t.ask('/settings/tokens', { headers: t.headers })).text()
  assert.match(page, 'made as admin; limited by the role of bob')
  setRole(t, 'admin')
  assert.equal(scopes(), ['admin', 'operate'])
})

rights('what a token makes expires with it at the latest', async (t) => {
  const { key, secret } = ofBob(t, t.clock.now() + hours(2))
  const endOf = async (expires: string) =>
    (await (await make(t, secret, { name: `for ${expires}`, expires })).json()).expiresAt
  assert.equal(
    [await endOf('never'), await endOf('30d'), await endOf('1h')],
    [key.expiresAt, key.expiresAt, t.clock.now() + hours(1)],
  )
})

rights('tokens and wall keys are revoked with their maker, each with its audit row', async (t) => {
  const { secret } = ofBob(t)
  const child = await (await make(t, secret, { name: 'child' })).json()
  const wall = await (await make(t, secret, { name: 'hall' }, 'wall-keys')).json()
  await t.ask('/settings/tokens/deploy', { form: {}, headers: t.headers })
  assert.equal([t.auth.tokens.isGood(child.id), t.auth.wallKeys.isGood(wall.id)], [false, false])
  const rows = t.auditLog.list({ limit: 9 }).filter(({ what }) => what === 'token.revoke')
  assert.equal(rows.map(({ args }) => args?.name).sort(), ['child', 'deploy', 'hall'])
})

rights("an agent's request outlives the end of its run, but not the access of its owner", (t) => {
  const { key } = t.auth.tokens.create({
    ...{ name: 'Claude Code, run 1', scope: 'operate', by: 'Jarvis', byKind: 'jarvis' },
    family: 'claude/dev-web',
    owner: { kind: 'machine', name: 'chat (bob)' },
  })
  const agent = { kind: 'machine', name: key.name, scope: 'operate', token: key } as const
  t.auth.tokens.revoke(key.id, 'Jarvis', 'jarvis')
  assert.match(t.auth.rights.whyEnded(agent) ?? '', 'was revoked')
  assert.is(t.auth.rights.whyWithdrawn(agent, 'operate'), undefined)
  setRole(t, 'view')
  assert.is(t.auth.rights.whyWithdrawn(agent, 'operate'), 'bob now has the role view.')
})

rights.run()
