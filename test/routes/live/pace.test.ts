/** Each comparison of the panels reads all sites, so the polls of many sites share one. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createFeed } from '../../../routes/live/panel-feed.ts'
import { openSite } from '../../support/site.ts'

test('the polls of 20 sites lead to one comparison, while an incident is shown at once', async () => {
  const { needs, bus, clock, close } = await openSite()
  const all = Array.from({ length: 20 }, () => needs.sites.home)
  const feed = createFeed({ ...needs, sites: { ...needs.sites, all } })
  let comparisons = 0
  feed.hub.isWatched = (name) => name === undefined
  feed.hub.flush = () => comparisons++
  try {
    for (const _ of all) {
      bus.emit('cluster.polled', { version: 1 })
      bus.emit('problems.found', { site: undefined })
      await clock.advance(100)
    }
    assert.is(comparisons, 1)
    bus.emit('incident.ended', { incident: 1, target: 'guest/303', text: 'It is back.', by: '' })
    await clock.advance(100)
    assert.is(comparisons, 2)
  } finally {
    await feed.close()
    await close()
  }
})

test.run()
