/** The daily report as page, text, JSON, mail, and from the command line. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours } from '../../../lib/base/clock.ts'
import { reportNow, sendReport } from '../../../routes/report/report.ts'
import { reportOf, reportText } from '../../../views/report/daily.ts'
import { presentIn } from '../../support/incidents.ts'
import { openSite, type Site } from '../../support/site.ts'
import { calmEvening, hostileNames, oneNodeOff } from '../../support/snapshots.ts'

const reports = suite<{ site: Site }>('daily report')
reports.before.each(async (t) => {
  t.site = await openSite()
})
reports.after.each(({ site }) => site.close())

const input = (snapshot: ReturnType<typeof calmEvening>) => ({
  snapshot,
  problems: presentIn(snapshot),
  ended: [],
  waiting: 2,
  actions: 0,
})

reports('says what is down first, and has at most twelve lines before the figures', () => {
  const calm = reportOf(input(calmEvening()))
  assert.match(calm.subject, /^HomeCluster: nothing is down, \d open problems?$/)
  assert.match(reportText(calm), 'full. It lasts about 9 days.')
  const lost = reportOf(input(oneNodeOff()))
  assert.match(lost.first, 'agent1 is offline, with 2 guests.')
  const guests = Array.from({ length: 300 }, (_, vmid) => ({
    ...calmEvening().guests[0]!,
    vmid: vmid + 100,
    condition: 'other' as const,
    word: 'io-error',
  }))
  const text = reportText(reportOf(input({ ...calmEvening(), guests })))
  assert.ok(text.split('\n\n')[0]!.split('\n').length <= 12, text)
})

reports('calls figures unknown without a current reading', () => {
  const calm = calmEvening()
  const nodes = calm.nodes.map((node) => ({ ...node, reach: 'unknown' as const }))
  for (const snapshot of [
    { ...calm, nodes },
    { ...calm, now: calm.now + hours(1) },
  ]) {
    const report = reportOf({ ...input(snapshot), problems: [] })
    assert.match(reportText(report), 'nodes up: unknown, guests running: unknown')
    assert.is(report.subject, 'HomeCluster: state unknown')
  }
})

reports('says what changed since the last one, also before midnight', async ({ site }) => {
  site.bus.emit('guest.moved', { vmid: 303, name: 'homeassistant', from: 'pve', to: 'agent' })
  await site.clock.advance(hours(23))
  assert.match(reportText(reportNow(site.needs)), /^Changed: 303 homeassistant .*agent/m)
  await site.clock.advance(hours(2))
  assert.not.match(reportText(reportNow(site.needs)), 'Changed')
})

reports('is a part of Activity, and a text', async ({ site }) => {
  const page = await site.ask('/activity?report=open', { headers: { accept: 'text/html' } })
  assert.match(await page.text(), 'Needs attention')
  const report = reportNow(site.needs)
  assert.match(reportText(report), 'NODE')
  assert.is(report.nodes.length, 4)
})

reports(
  'is queued for the channels that want it, and hostile names stay text',
  async ({ site }) => {
    site.world.snapshot = hostileNames()
    assert.is(sendReport(site.needs, 'http://jarvis.home'), 0)
    site.needs.alerts.add(
      {
        kind: 'ntfy',
        name: 'phone',
        settings: { server: 'http://127.0.0.1:9', topic: 'a' },
        topics: ['report'],
      },
      'alice',
    )
    assert.is(sendReport(site.needs, 'http://jarvis.home'), 1)
    const [alert] = site.needs.alerts.latest(1)
    assert.not.match(alert!.html!, /<script|<img/)
    assert.match(alert!.html!, 'http://jarvis.home')
  },
)

reports.run()
