import { atMost, type Line, pause } from '../frame.ts'
import { buildBundle, createToken, startServer, withInstallation } from '../load/installation.ts'
import { createViewers, HUD_STREAM } from '../load/viewers.ts'

/** Each site reads the configuration and the history of its guests after the start. */
const SETTLE_MS = 60_000
const MEASURE_MS = 60_000

/** Sites of 3 nodes and 250 guests each, with one viewer of the dashboard. */
const measure = (sites: number, share: number) =>
  withInstallation({ nodes: 3, guests: 250, sites }, async (installation) => {
    buildBundle()
    const server = await startServer(installation)
    const { follow } = createViewers(server.url, createToken(installation))
    await pause(SETTLE_MS * share)
    const isOpen = await follow(HUD_STREAM, `${sites} of ${sites} sites`)
    const before = server.cpuMs()
    await pause(MEASURE_MS * share)
    if (!isOpen()) throw new Error('The viewer has lost its stream.')
    return { cpu: (100 * (server.cpuMs() - before)) / (MEASURE_MS * share), mb: server.peakMb() }
  })

export const line: Line = {
  id: 36,
  name: 'many sites',
  async run({ quick }) {
    const share = quick ? 0.25 : 1
    const [few, many] = [await measure(2, share), await measure(20, share)]
    const what = '20 sites with 5,000 guests'
    const ofFew = `2 sites: ${few.cpu.toFixed(1)} % and ${few.mb.toFixed(0)} MB`
    return [
      atMost(300, { id: '36a', what: `highest RSS, ${what}`, value: many.mb, unit: 'MB' }),
      atMost(10, { id: '36b', what: `CPU, ${what}`, value: many.cpu, unit: '% of a core' }),
      atMost(10, {
        id: '36c',
        what: 'CPU of 20 sites against 2',
        value: many.cpu / few.cpu,
        unit: '×',
        note: ofFew,
      }),
    ]
  },
}
