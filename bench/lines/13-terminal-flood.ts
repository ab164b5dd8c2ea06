import { alternate, atLeast, type Line, median, ratio } from '../frame.ts'
import { installPeers } from '../peers.ts'
import { flood, withStand } from '../terminal/terminal.ts'
import { startWetty } from '../terminal/wetty.ts'

/**
 * `cat` of 50 MB, from the key press to the marker after the file. wetty's flow control is
 * answered.
 */
export const line: Line = {
  id: 13,
  name: 'terminal flood',
  async run({ rounds }) {
    // First, because it empties the folder in which the server is built.
    installPeers()
    const ran = await withStand(async (kept) => {
      const wetty = await startWetty(kept.sshd)
      try {
        return await alternate(
          {
            kept: () => flood(kept),
            wetty: () => wetty.flood(),
          },
          rounds,
        )
      } finally {
        await wetty.stop()
      }
    })
    const told = (f: number[]) => `${median(f).toFixed(1)} MB/s`
    return [
      atLeast(1.3, {
        id: '13',
        what: 'speed of a terminal with 50 MB of text, without tmux, to WeTTY',
        value: ratio(ran.kept, ran.wetty),
        note: `${told(ran.kept)}, WeTTY ${told(ran.wetty)}`,
      }),
    ]
  },
}
