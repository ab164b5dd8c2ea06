/** Who may approve what: by role, by when the account was made, and by whether its login is confirmed. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { NewAccount } from '../../../lib/safety/accounts/accounts.ts'
import { roleToApprove } from '../../../lib/tools/approvers.ts'
import { tools } from '../../../lib/tools/registry.ts'
import { approvalForm } from '../../../views/incidents/remedy.ts'
import { bob, firefox } from '../../support/cast.ts'
import { openTestJarvis, stateIn, type TestJarvis } from '../../support/test-jarvis.ts'

const approvers = suite<{ jarvis: TestJarvis }>('approvers')
approvers.before.each(async (t) => {
  // 302 resolves DNS names, so shutting it down is RED.
  t.jarvis = await openTestJarvis({ probes: 'all', safety: { unmarked: [] }, destroy: true })
})
approvers.after.each((t) => t.jarvis.close())

const ask = async ({ post }: TestJarvis, tool: string, args: object): Promise<number> => {
  const answer = await post('/api/tools/execute', { json: { tool, args } })
  assert.is(answer.status, 202)
  return ((await answer.json()) as { approval: { id: number } }).approval.id
}

/** Bob's browser; a POST sends a form. */
const bobIn = async ({ auth, app }: TestJarvis, given: Partial<NewAccount> = {}) => {
  const { id: accountId } = await auth.accounts.create({ ...bob, ...given })
  const { secret } = auth.sessions.open({ accountId, address: '', browser: '' })
  const headers = {
    cookie: `jv_session=${secret}`,
    accept: 'text/html',
    'user-agent': firefox,
    origin: 'http://localhost',
  }
  return async (path: string, form: Record<string, string> = {}) => {
    const body = new URLSearchParams(form)
    const answer = await app.request(`http://localhost${path}`, { method: 'POST', headers, body })
    return { status: answer.status, text: await answer.text() }
  }
}

/** Opens the card and confirms it; returns the status of the last answer, and its text. */
const approve = async (post: Awaited<ReturnType<typeof bobIn>>, id: number) => {
  const card = await post(`/approvals/${id}/open`)
  if (card.status !== 200) return card
  const field = (name: string) => new RegExp(`name="${name}" value="(\\w+)"`).exec(card.text)![1]!
  return post(`/approvals/${id}/confirm`, { nonce: field('nonce'), hash: field('hash') })
}

approvers(
  'a person with the role operate approves what can be undone by acting again',
  async (t) => {
    const post = await bobIn(t.jarvis, { role: 'operate' })
    const id = await ask(t.jarvis, 'guest_shutdown', { vmid: 302 })
    assert.is((await approve(post, id)).status, 303)
    assert.is(stateIn(t.jarvis.lab, 302), 'stopped')
  },
)

approvers('deleting a guest and shell commands stay with admins', async (t) => {
  const post = await bobIn(t.jarvis, { role: 'operate' })
  const id = await ask(t.jarvis, 'guest_delete', { vmid: 100 })
  const refused = await approve(post, id)
  assert.is(refused.status, 403)
  assert.match(refused.text, 'Only a person with the role admin can approve this.')
  assert.is((await post(`/approvals/${id}/approve`, { typed: '100' })).status, 403)
  assert.is(t.jarvis.safety.approvals.find(id)?.state, 'open')
  assert.is((await post(`/approvals/${id}/deny`)).status, 303, 'refusing harms nothing')
  assert.equal(t.jarvis.writes, [])
  const forAdmins = tools
    .map((tool) => tool.name)
    .filter((tool) => roleToApprove({ tool }) === 'admin')
  assert.equal(forAdmins, [
    'guest_snapshot_delete',
    'guest_rollback',
    'guest_restore_over',
    'guest_update',
    'guest_update_schedule',
    'guest_update_accept',
    'guest_update_revert',
    'guest_update_due',
    'guest_update_lists',
    'node_update',
    'node_rolling_reboot',
    'backup_prune',
    'guest_delete',
    'guest_command',
    'run_command',
    'environment_reset',
    'change_revert',
    'guest_file_read',
    'guest_file_edit',
    'guest_script',
    'incident_model_fix',
    'ssh_passwords_off',
  ])
})

approvers('the buttons of a request leave out who may not press them, and say who may', () => {
  const draw = (isForAdmins: boolean, mayAct: boolean): string =>
    String(approvalForm({ id: 1, risk: 'RED', action: 'Roll back', isForAdmins }, '/', mayAct))
  assert.match(draw(true, true), /data-admin>Approve….*Deny.*Only an admin can approve this/s)
  assert.not.match(draw(false, true), /admin/)
  assert.not.match(draw(true, false), '<button')
  assert.match(draw(true, false), 'Only an admin can approve this.')
  assert.match(draw(false, false), 'An operator or an admin can approve this.')
})

approvers('who may only look neither approves nor refuses', async (t) => {
  const post = await bobIn(t.jarvis, { role: 'view' })
  const id = await ask(t.jarvis, 'guest_shutdown', { vmid: 302 })
  for (const what of ['open', 'confirm', 'approve', 'deny'])
    assert.is((await post(`/approvals/${id}/${what}`)).status, 403)
  assert.is(t.jarvis.safety.approvals.find(id)?.state, 'open')
})

approvers('an account does not approve what was requested before it was made', async (t) => {
  const id = await ask(t.jarvis, 'guest_shutdown', { vmid: 302 })
  const post = await bobIn(t.jarvis)
  const refused = await approve(post, id)
  assert.is(refused.status, 403)
  assert.match(refused.text, 'requested before bob could approve anything')
  assert.equal(t.jarvis.writes, [])
})

approvers('a login that nobody has confirmed acts, but decides nothing', async (t) => {
  const post = await bobIn(t.jarvis, { isUnconfirmed: true })
  const id = await ask(t.jarvis, 'guest_shutdown', { vmid: 302 })
  t.jarvis.stop.press({ by: 'alice', from: '' })
  for (const path of [
    `/approvals/${id}/open`,
    `/approvals/${id}/confirm`,
    `/approvals/${id}/approve`,
    `/approvals/${id}/deny`,
    '/stop/release',
    '/settings/automation/level',
    '/terminals',
  ]) {
    const refused = await post(path)
    assert.is(refused.status, 403, path)
    assert.match(refused.text, 'not confirmed yet', path)
  }
  assert.ok(t.jarvis.stop.state().pressed)
})

approvers.run()
