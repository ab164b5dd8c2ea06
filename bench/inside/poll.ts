/** All services of the server with one viewer of the HUD; polls on request. */
import { connectCluster, createServices, openStorage } from '../../jarvis.ts'
import { createLog } from '../../lib/base/log.ts'
import { loadConfig } from '../../lib/config/config.ts'
import { configuredMachines } from '../../lib/wiring/machines.ts'
import { listen } from '../../routes/http/listen.ts'
import { createWebsite } from '../../routes/website.ts'
import { createWorld, resourcesBody } from '../fixtures.ts'
import { answering, cpuOf, median, root } from '../frame.ts'
import { createShiftedClock } from '../load/shifted-clock.ts'
import { createViewers, HUD_STREAM } from '../load/viewers.ts'

const config = loadConfig({ root, cwd: root, env: JSON.parse(process.argv[2]!) })
const clock = createShiftedClock()
const log = createLog(clock, { write: console.error, least: 'error' })
const onStop = () => {}
const storage = await openStorage({ config, clock, log, version: 'bench' }, onStop)
const connected = connectCluster(storage, configuredMachines(config, clock), onStop)
const { site, live } = createWebsite(
  createServices(connected, onStop),
  { address: () => '' },
  onStop,
)
const { cluster, auth } = connected

const { secret } = auth.tokens.create({
  name: 'bench',
  scope: 'view',
  by: 'bench',
  byKind: 'jarvis',
})
const { url } = await listen(config, site.fetch)
const isOpen = await createViewers(url, secret).follow(HUD_STREAM, 'event: beat')
if (!isOpen()) throw new Error('The stream was refused.')
// Once an hour it reads each guest in the background, which would be counted as the first polls.
connected.sites.home.inventory.close()
await cluster.refresh()
if (cluster.snapshot().guests.length === 0) throw new Error('The cluster was not read.')

answering({
  /** CPU milliseconds from the requests to the update of the viewer; null if the poll failed. */
  async poll() {
    clock.skipToNextPoll()
    const before = process.cpuUsage()
    await cluster.refresh()
    live.flush()
    const { user, system } = process.cpuUsage(before)
    return cluster.snapshot().parts.resources.failure ? null : (user + system) / 1000
  },
  /** CPU milliseconds to parse a list of as many guests. */
  parse() {
    const { nodes, guests } = cluster.snapshot()
    const body = resourcesBody(createWorld(nodes.length, guests.length).things)
    return median(Array.from({ length: 15 }, () => cpuOf(() => JSON.parse(body))))
  },
})
