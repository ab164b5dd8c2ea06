import { alternate, atLeast, type Line, median, ratio } from '../frame.ts'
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
    const ran = await withStand('kept', async (kept) => {
      const wetty = await startWetty(kept.sshd)
      try {
        return await alternate(
          {
            kept: () => flood(kept),
            ssh: () => kept.cli(),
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
      atLeast(1, {
        id: '13',
        what: 'terminal flood, 50 MB of text, without tmux, to ssh -tt into /dev/null',
        value: ratio(ran.kept, ran.ssh),
        note: `${told(ran.kept)}, ssh ${told(ran.ssh)}`,
      }),
      atLeast(1.3, {
        id: '13b',
        what: 'the same, to wetty',
        value: ratio(ran.kept, ran.wetty),
        note: told(ran.wetty),
      }),
    ]
  },
}
