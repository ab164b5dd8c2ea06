/** The pages with hostile names, without a reachable cluster, and with very much data. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { AppError } from '../../../lib/base/errors.ts'
import { silentLog } from '../../../lib/base/log.ts'
import { parseUpid } from '../../../lib/cluster/proxmox/upid.ts'
import { createReader } from '../../../routes/cluster/live-reads.ts'
import type { AppContext } from '../../../routes/context.ts'
import { fakeClock } from '../../support/clock.ts'
import { openSite, type Site } from '../../support/site.ts'
import {
  HOSTILE,
  hostileNames,
  nothingYet,
  oneNodeOff,
  staleEvening,
} from '../../support/snapshots.ts'

const failure = suite<{ site: Site }>('pages with failures')
failure.before.each(async (t) => {
  t.site = await openSite()
})
failure.after.each((t) => t.site.close())

const browser = { accept: 'text/html' }
const curl = { 'user-agent': 'curl/8.5.0' }
const look = async (site: Site, path: string, headers: Record<string, string> = browser) => {
  // The log of a task is not for viewers.
  const r = await site.ask(path, { headers, as: path.startsWith('/tasks/') ? 'operate' : 'view' })
  return { status: r.status, text: await r.text(), r }
}

/** No foreign markup, no marks that turn the reading direction, no control characters. */
const isHarmless = (text: string, isHtml: boolean, where: string) => {
  const marks = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u202a-\u202e\u2066-\u2069]/
  assert.not.match(text.replace(/\r\n/g, '\n'), marks, where)
  if (isHtml) assert.not.match(text, /<script(?! src=)|[^;] onmouseover='|<\/td>"/, where)
}

failure('hostile names are text on every page, in the title and in SVG too', async ({ site }) => {
  site.world.snapshot = hostileNames()
  for (const name of HOSTILE) {
    site.bus.emit('guest.condition', {
      vmid: 200,
      node: name,
      name,
      from: 'running',
      to: 'stopped',
    })
    site.bus.emit('node.lost', { node: name })
  }
  const seen: string[] = []
  for (const vmid of HOSTILE.map((_, i) => 200 + i)) seen.push(`/guests/${vmid}`)
  for (const name of HOSTILE.filter((n) => !n.includes('\ud800') && !n.includes('\n')))
    seen.push(`/nodes/${encodeURIComponent(name)}`)
  for (const name of HOSTILE.slice(0, 2)) seen.push(`/storage/${encodeURIComponent(name)}/local`)
  seen.push('/guests', '/nodes', '/f/storage', '/tasks', '/events', '/f/power', '/events?as=csv')
  for (const path of seen)
    for (const headers of [browser, curl]) {
      const { text, status } = await look(site, path, headers)
      assert.is(status, 200, path)
      isHarmless(text, headers === browser && !path.endsWith('csv'), path)
    }
})

failure('without a reachable cluster each part of a page says so', async ({ site }) => {
  const silent = () =>
    Promise.reject(new AppError('unreachable', 'No node of the cluster answers.'))
  const reads = new Proxy({}, { get: () => silent })
  site.needs.proxmox = { nodes: reads, guests: reads, tasks: reads } as AppContext['proxmox']
  const { text, status } = await look(site, '/guests/303')
  assert.is(status, 200)
  for (const id of ['settings', 'snapshots', 'backups'])
    assert.match(text, new RegExp(`<section id="${id}" class="panel" data-state="unknown"`))
  assert.match(text, 'No data.')
  assert.match(text, 'No node of the cluster answers.')
  const json = JSON.parse((await look(site, '/guests/303', { accept: 'application/json' })).text)
  assert.is(json.config.error.kind, 'unreachable')
  assert.is(json.guest.name, 'homeassistant')
  assert.match(
    (await look(site, '/guests/303', curl)).text,
    'SETTINGS\nNo node of the cluster answers.',
  )
  assert.match(
    (await look(site, '/nodes/pve')).text,
    'id="machine" class="panel" data-state="unknown"',
  )
  assert.match(
    (await look(site, '/storage/Home/local')).text,
    'id="content" class="panel" data-state="unknown"',
  )
})

failure('a missing permission is reported by its name', async ({ site }) => {
  const no = () =>
    Promise.reject(
      new AppError('forbidden', 'The token lacks Sys.Audit on /nodes/pve.', {
        next: 'pveum acl …',
      }),
    )
  site.needs.proxmox = {
    nodes: { status: no, services: no, disks: no, rrd: no },
  } as unknown as AppContext['proxmox']
  const { text } = await look(site, '/nodes/pve')
  assert.match(text, 'id="machine" class="panel" data-state="forbidden"')
  assert.match(text, 'Permission denied.')
  assert.match(text, 'Sys.Audit on /nodes/pve')
})

failure('an internal error affects one panel, has a number, and is logged', async ({ site }) => {
  const broken = () => Promise.reject(new TypeError('the inner works'))
  site.needs.proxmox = {
    nodes: {
      status: broken,
      services: async () => [],
      disks: async () => [],
      rrd: async () => [],
    },
  } as unknown as AppContext['proxmox']
  const { text, status } = await look(site, '/nodes/pve')
  assert.is(status, 200)
  const [, number] = /internal error ([0-9A-F]{4})/.exec(text)!
  assert.match(text, 'id="machine" class="panel" data-state="error"')
  assert.not.match(text, 'the inner works')
  assert.match(site.lines.join('\n'), `error=${number}`)
})

failure('a cluster that was never reached is 503, not an empty cluster', async ({ site }) => {
  site.world.snapshot = nothingYet()
  for (const path of ['/guests/303', '/nodes/pve', '/storage/Home/local']) {
    const { text, status } = await look(site, path)
    assert.is(status, 503, path)
    assert.match(text, 'No data from the cluster yet.')
  }
})

failure('a stale snapshot and a node that is off are shown with their age', async ({ site }) => {
  site.world.snapshot = staleEvening()
  assert.match((await look(site, '/guests/302')).text, /updated 1\u2009min ago/)
  site.world.snapshot = oneNodeOff()
  assert.match((await look(site, '/guests/303')).text, /unknown \(node offline\) since/)
  assert.match((await look(site, '/nodes/agent1', curl)).text, /^agent1 {2}offline since 11:27/)
})

failure(
  'the dashboard of a silent cluster names the votes of the last update',
  async ({ site }) => {
    site.world.snapshot = staleEvening()
    assert.match((await look(site, '/')).text, /<span>[^<]*\d[^<]*, at the last update<\/span>/)
  },
)

const UPID = 'UPID:pve:000004BE:1489B074:6AFE5B68:vzdump:302:root@pam:'
const withLog = (total: number, line: (n: number) => string) =>
  ({
    tasks: {
      status: async (upid: string) => ({
        ...parseUpid(upid),
        upid,
        running: false,
        exitstatus: 'OK',
      }),
      log: async (_: string, { start = 0, limit = 0 }) => ({
        total,
        lines: Array.from({ length: Math.min(limit, total - start) }, (_, i) => ({
          n: start + i + 1,
          t: line(start + i + 1),
        })),
      }),
    },
  }) as unknown as AppContext['proxmox']

failure('a long log shows its end first, and links to earlier lines', async ({ site }) => {
  site.needs.proxmox = withLog(1700, (n) => `line ${n}`)
  const path = `/tasks/${encodeURIComponent(UPID)}`
  const end = await look(site, path)
  assert.match(end.text, 'lines 1201 to 1700 of 1700')
  assert.match(end.text, 'line 1700\n')
  assert.not.match(end.text, 'line 1200\n')
  assert.match(end.text, `href="${path}?from=700"`)
  const middle = await look(site, `${path}?from=700`)
  assert.match(middle.text, 'lines 701 to 1200 of 1700')
  assert.match(middle.text, `href="${path}?from=200"`)
  assert.match(middle.text, `href="${path}?from=1200"`)
  assert.match((await look(site, `${path}?from=9999`)).text, 'No output.')
})

failure('a hostile log is shown as text', async ({ site }) => {
  site.needs.proxmox = withLog(HOSTILE.length, (n) => `</pre>${HOSTILE[n - 1]}`)
  for (const headers of [browser, curl]) {
    const { text } = await look(site, `/tasks/${encodeURIComponent(UPID)}`, headers)
    isHarmless(text, headers === browser, 'log')
  }
  assert.is((await look(site, `/tasks/${encodeURIComponent(UPID)}`)).text.split('</pre>').length, 2)
})

failure('the event log is paged by a cursor, equally in every format', async ({ site }) => {
  for (let i = 0; i < 250; i++) site.bus.emit('node.lost', { node: `n${i}` })
  const first = await look(site, '/events')
  assert.is(first.text.match(/<li data-severity/g)?.length, 100)
  const [, older] = /<a href="([^"]+)">older</.exec(first.text)!
  const second = await look(site, older!.replaceAll('&amp;', '&'))
  assert.match(second.text, 'n149 is offline.')
  assert.not.match(second.text, 'n150 is offline.')
  assert.match(second.text, '>newest<')
  const json = JSON.parse(
    (await look(site, '/events?limit=3', { accept: 'application/json' })).text,
  )
  const api = JSON.parse((await look(site, '/api/events?limit=3')).text)
  assert.equal(json, api)
  const csv = await look(site, '/events?as=csv&limit=3')
  assert.is(csv.r.headers.get('content-type'), 'text/csv; charset=utf-8')
  assert.is(csv.text.split('\r\n').length, 5)
  assert.match(csv.text, /^id,time,kind,severity,subject,words\r\n\d+,2\d{3}-/)
})

failure('empty form fields do not filter; filters stay in the links', async ({ site }) => {
  site.bus.emit('node.lost', { node: 'agent1' })
  site.bus.emit('guest.appeared', { vmid: 303, node: 'pve', name: 'x' })
  const all = await look(site, '/events?kind=&severity=&subject=&since=')
  assert.is(all.text.match(/<li data-severity/g)?.length, 2)
  const some = await look(site, '/events?kind=node&severity=crit')
  assert.is(some.text.match(/<li data-severity/g)?.length, 1)
  assert.match(some.text, '<option value="node" selected>')
  assert.match(some.text, 'href="/events?severity=crit&amp;kind=node&amp;as=csv"')
  assert.match(some.text, '<a href="/nodes/agent1">agent1 is offline.</a>')
})

failure('a request without an answer is given up after five seconds, alone', async () => {
  const clock = fakeClock()
  const read = createReader({ clock, log: silentLog })
  let aborted: unknown
  const slow = read(
    ({ signal }) =>
      new Promise<string>((_, reject) => {
        signal.addEventListener('abort', () => {
          aborted = signal.reason
          reject(signal.reason)
        })
      }),
  )
  const quick = await read(async () => 'there')
  assert.is(quick.value, 'there')
  await clock.advance(4999)
  assert.is(aborted, undefined)
  await clock.advance(1)
  assert.is((await slow).error?.kind, 'timeout')
  assert.ok(aborted)
})

failure('on a slow line no script or font is requested before the content', async ({ site }) => {
  const [top, end] = (await look(site, '/guests')).text.split('</main>')
  assert.not.match(top!, /<script|rel="preload"/)
  assert.match(end!, /htmx\.\w+\.js.*guest-list\.\w+\.js/s)
})

failure(
  'a page lists 50 of 800 backups, the most urgent first; the text lists all',
  async ({ site }) => {
    const { snapshot } = site.world
    const kept = snapshot.backups.find(({ last }) => last)!
    const backups = Array.from({ length: 800 }, (_, i) => ({
      ...kept,
      vmid: 1000 + i,
      last: i === 799 ? undefined : kept.last,
    }))
    site.world.snapshot = { ...snapshot, backups }
    const { text } = await look(site, '/f/backups')
    const rows = text.match(/id="backup-\d+/g)!
    assert.equal([rows.length, rows[0]], [50, 'id="backup-1799'])
    assert.match(text, 'href="/f/backups.txt"')
    const all = await look(site, '/f/backups.txt', { ...browser, 'sec-fetch-mode': 'navigate' })
    assert.match(all.text, '1798')
  },
)

failure.run()
