/** The product's feed over its real services. Only the snapshots and the time come from the benchmark. */
import { connectCluster, createServices, openStorage } from '../../jarvis.ts'
import { loadConfig } from '../../lib/base/config/config.ts'
import { silentLog } from '../../lib/base/log.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { configuredMachines } from '../../lib/startup/wiring/machines.ts'
import { createRefusalLog } from '../../routes/http/refusals.ts'
import { createFeed, type Feed, type LiveContext } from '../../routes/live/panel-feed.ts'
import { hudBlocks } from '../../views/cluster/hud.ts'
import { root } from '../frame.ts'

/** The HUD and the row of every guest, because the other side sends every guest too. */
export const PANELS = ['sentence', ...hudBlocks, 'guests']

/** No timer fires, so nothing is polled or sent until the caller flushes. Ends with the process. */
export const openFeed = async (data: string, snapshot: () => ClusterSnapshot): Promise<Feed> => {
  const now = () => snapshot().now
  const clock = { now, monotonic: now, after: () => () => {} }
  const onStop = () => {}
  const config = loadConfig({ root, env: { JARVIS_LAB: '1', JARVIS_DATA: data } })
  const storage = await openStorage({ config, clock, log: silentLog, version: 'bench' }, onStop)
  const connected = connectCluster(storage, configuredMachines(config, clock), onStop)
  const services = createServices(connected, onStop)
  const app: LiveContext = {
    ...services,
    refusals: createRefusalLog(services),
    cluster: { ...services.cluster, snapshot },
  }
  const error = (message: string, details: unknown) => {
    throw new Error(`${message}: ${JSON.stringify(details)}`)
  }
  const feed = createFeed({ ...app, log: { ...silentLog, error } }, () => '')
  feed.prepare(PANELS)
  return feed
}
