/** What a person does to fill the pages with data. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { systemClock } from '../../lib/base/clock.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { paths } from '../../lib/base/urls.ts'
import { createStopLinks } from '../../lib/incidents/alerts/stop-links.ts'
import { alice } from '../support/cast.ts'
import { codeOf, fromBase32 } from '../support/factors.ts'
import { go, type Screen, type Visit } from './scene.ts'

type Step = (visit: Visit) => Promise<unknown>
type Form = Record<string, string>

/** Steps one after the other; a text is an address to open. */
export const steps =
  (...all: (Step | string)[]): Step =>
  async (visit) => {
    for (const step of all) await (typeof step === 'string' ? go(visit.page, step) : step(visit))
  }

const named = (page: Page, name: string) =>
  page.getByRole('button', { name, exact: true }).or(page.getByRole('link', { name, exact: true }))

export const press =
  (name: string): Step =>
  ({ page }) =>
    named(page, name).first().click()
export const see =
  (selector: string): Step =>
  ({ page }) =>
    page.waitForSelector(selector)

/** Opens the first link of the content whose address begins so. */
export const follow =
  (prefix: string): Step =>
  async ({ page }) =>
    go(page, (await page.getAttribute(`main a[href^="${prefix}"]`, 'href'))!)

export const enter =
  (selector: string, text: string): Step =>
  async ({ page }) => {
    await page.fill(selector, text)
    await page.keyboard.press('Enter')
  }

export const post =
  (path: string, form: Form = {}) =>
  async ({ page, url }: Visit) => {
    const response = await page.request.post(path, {
      form,
      headers: { origin: url, accept: 'text/html' },
    })
    assert.ok(response.ok(), `${path} answers ${response.status()}`)
    return response
  }

/** Posts a form from the browser, which shows the answer. */
export const submit =
  (action: string, form: Form = {}): Step =>
  async ({ page }) => {
    const send = `{
    const create = (tag, properties) => Object.assign(document.createElement(tag), properties)
    const form = create('form', { method: 'post', action: '${action}' })
    for (const [name, value] of ${JSON.stringify(Object.entries(form))}) form.append(create('input', { name, value }))
    document.body.appendChild(form).submit()
  }`
    await Promise.all([page.waitForEvent('load'), page.evaluate(send)])
    const status = await page.evaluate<number>(
      "performance.getEntriesByType('navigation')[0].responseStatus",
    )
    assert.ok(status < 400, `${action} answers ${status}`)
  }

export const logOut: Step = ({ page }) => page.context().clearCookies()

/** The step `name` of the set-up wizard, reached by answering the step `before`. */
export const wizardStep = (before: string, name: string, form: (visit: Visit) => Form): Screen => ({
  name: `setup-${name}`,
  route: '/setup/:stage',
  open: (visit) => submit(paths.setup(before), form(visit))(visit),
})

export const LONG_WORD = 'plum'.repeat(90)
const WIDE_TABLE = `| VMID | Name | Node | State | Memory | Tool |
|-|-|-|-|-|-|
| 303 | homeassistant | agent1 | running | 2.0 GiB | \`guest_status\` |`
const WIDE_ANSWER = `| a | b |\n|-|-|\n| ${LONG_WORD} | c |\n\n\`\`\`\n${'wide '.repeat(80)}\n\`\`\`\n\n[far](https://example.com/) ${LONG_WORD}`

/** A conversation with tables, code, tool calls and an approval, all wider than a phone. */
export const converse: Step = async (visit) => {
  const calls = [
    { name: 'guest_status', args: { vmid: 100 } },
    { name: 'guest_stop', args: { vmid: 302 } },
  ]
  visit.models!.play({
    llama: [{ text: `I look.\n\n${WIDE_TABLE}`, calls }, { text: WIDE_ANSWER }],
  })
  await post(paths.chat(), { text: `please look ${LONG_WORD}` })(visit)
  await steps(paths.lastConversation(), see('.turn[data-is=waiting]'))(visit)
  await visit.page.evaluate(
    "for (const call of document.querySelectorAll('details.call')) call.open = true",
  )
}

export const writeRunbook: Step = async ({ data }) => {
  const step = { tool: 'service_start', args: { node: 'pve', service: 'smbd' } }
  const runbook = { title: 'Start the media server', problem: 'service.failed', steps: [step] }
  mkdirSync(join(data, 'runbooks'), { recursive: true })
  writeFileSync(join(data, 'runbooks/media.yaml'), JSON.stringify(runbook, null, 2))
}

export const openStopLink: Step = async ({ page, data }) => {
  const db = await openDb(join(data, 'jarvis.db'))
  const code = createStopLinks({ db, clock: systemClock }).create()
  db.close()
  await go(page, paths.stopLink(code))
}

export const openInvitation: Step = async (visit) => {
  const made = await post(paths.invitations(), { role: 'view', password: alice.password })(visit)
  await steps(logOut, /\/invitation\?code=[\w-]+/.exec(await made.text())![0])(visit)
}

export const confirmApp: Step = async (visit) => {
  const secret = fromBase32((await visit.page.innerText('.secret')).replace(/\s/g, ''))
  await steps(enter('[name=code]', codeOf(secret, Date.now())), see('.recovery-codes'))(visit)
}
