import { atLeast, atMost, type Line, moment, pause } from '../frame.ts'
import { buildBundle, createToken, startServer, withInstallation } from '../load/installation.ts'
import { createViewers, HUD_STREAM, times } from '../load/viewers.ts'

/** Longer than from one poll to the next. */
const HOLD_MS = 6000

export const line: Line = {
  id: 34,
  name: 'viewers after a restart',
  run: ({ quick }) =>
    withInstallation({ nodes: 16, guests: 800 }, async (installation) => {
      buildBundle()
      const first = await startServer(installation)
      const token = createToken(installation)
      const follow = (url: string) => createViewers(url, token).follow(HUD_STREAM, 'guest-box')
      await follow(first.url)
      await first.stop()

      const server = await startServer(installation)
      const thousand = () => times(1000, () => follow(server.url))
      const [began, before] = [moment(), server.cpuMs()]
      const back = await thousand()
      const note = `after ${(moment() - began).toFixed(0)} ms, ${server.cpuMs() - before} ms of CPU`
      const all = [...back, ...(await thousand()), ...(await thousand())]
      await pause(quick ? 0 : HOLD_MS)
      const open = (streams: typeof all) => streams.filter((isOpen) => isOpen()).length
      return [
        atLeast(1000, {
          id: '34',
          what: 'of 1,000 viewers who come back at once, see 800 guests at the first try',
          value: open(back),
          unit: 'viewers',
          note,
        }),
        atLeast(3000, { id: '34b', what: 'streams held', value: open(all), unit: 'viewers' }),
        atMost(256, {
          id: '34c',
          what: 'highest RSS with them',
          value: server.peakMb(),
          unit: 'MB',
        }),
      ]
    }),
}
