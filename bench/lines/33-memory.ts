import { paths } from '../../lib/base/urls.ts'
import { atMost, type Line, pause } from '../frame.ts'
import { buildBundle, createToken, startServer, withInstallation } from '../load/installation.ts'
import { createViewers, HUD_STREAM, times } from '../load/viewers.ts'

const POLL_MS = 5000
/** Jarvis is told that it has 1 GiB, and so keeps its heap small (cli/small-heap.ts). */
const SMALL = { NODE_OPTIONS: '--import=data:text/javascript,process.constrainedMemory=()=>2**30' }

/** 150 viewers follow the HUD; 50 follow the list of guests, which is fetched after each poll while work is under way. */
export const line: Line = {
  id: 33,
  name: 'memory under load',
  run: ({ quick }) =>
    withInstallation({ nodes: 16, guests: 800 }, async (installation) => {
      buildBundle()
      const server = await startServer({ ...installation, env: { ...installation.env, ...SMALL } })
      const { load, follow } = createViewers(server.url, createToken(installation))
      const streams = [
        ...(await times(150, () => follow(HUD_STREAM, 'guest-box'))),
        ...(await times(50, () => follow('/live?as=html&panels=sentence', 'sentence'))),
      ]
      await load(paths.hud())
      const [polls, before] = [quick ? 1 : 4, server.cpuMs()]
      for (let poll = 0; poll < polls; poll++)
        await Promise.all([times(50, () => load(paths.guests())), pause(POLL_MS)])
      if (!streams.every((isOpen) => isOpen())) throw new Error('A viewer has lost its stream.')
      return [
        atMost(150, {
          id: '33',
          what: 'highest RSS with 800 guests and 200 viewers, on a machine with 1 GiB',
          value: server.peakMb(),
          unit: 'MB',
          note: `${((server.cpuMs() - before) / polls).toFixed(0)} ms of CPU from poll to poll`,
        }),
      ]
    }),
}
