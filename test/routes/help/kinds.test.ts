/** How much there is to meet: the entries of the menu, and the kinds of page that links lead to. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { type CheckedDemo, openCheckedDemo } from '../../support/checked-demo.ts'
import { crawlPages, linksIn } from '../../support/crawl.ts'

const MOST_ENTRIES = 11
const MOST_KINDS = 55
/** Pages of one kind differ in their links, as those of a container and of a virtual machine do. */
const PAGES_PER_KIND = 6
/** Each of these has links that the others lack, so all are read. */
const READ_ALL = ['/guests/:vmid', '/nodes/:node', '/apps/:id', '/incidents/:id']

const crawl = async (demo: CheckedDemo, kinds: Set<string>): Promise<void> => {
  const mayRead = (url: URL, kind = '', visits = 0) =>
    visits < PAGES_PER_KIND || (!url.search && READ_ALL.includes(kind))
  for (const { kind } of await crawlPages(demo, mayRead)) kinds.add(kind)
}

/** The top bar and "More". Its counters of open incidents and waiting approvals are no entries. */
const readMenu = async (demo: CheckedDemo): Promise<string[]> => {
  const headers = { accept: 'text/html', cookie: `jv_session=${demo.session()}` }
  const page = await (await fetch(`${demo.url}/help`, { headers })).text()
  const menu = /<nav class="places".*?<\/nav>/s.exec(page)![0]
  return menu
    .match(/<a .*?<\/a>/gs)!
    .filter((link) => !link.includes('class="waits"'))
    .flatMap(linksIn)
}

test('the menu is short, and links lead to few kinds of page, calm and in an outage', async () => {
  const demo = await openCheckedDemo({ hasFiles: true, hasFaultPage: true })
  try {
    const kinds = new Set<string>()
    const entries = await readMenu(demo)
    await crawl(demo, kinds)
    demo.scenarios.on('service-corrupt', '302')
    const caller = { kind: 'machine', name: 'script', scope: 'operate', from: 'test' } as const
    void demo.tools.call({ tool: 'guest_stop', args: { vmid: 303 }, caller })
    await demo.pass(minutes(5))
    await crawl(demo, kinds)
    if (process.env.KINDS)
      console.log(entries.length, entries, kinds.size, [...kinds].sort().join(' '))
    for (const kind of ['/incidents/:id', '/jobs/:id', '/approvals/:id', '/lab'])
      assert.ok(kinds.has(kind), `the crawl has reached ${kind}`)
    assert.ok(entries.length <= MOST_ENTRIES, entries.join(' '))
    assert.ok(kinds.size <= MOST_KINDS, `${kinds.size} kinds: ${[...kinds].sort().join(' ')}`)
  } finally {
    await demo.close()
  }
})

test.run()
