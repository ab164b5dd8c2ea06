import { atMost, type Line, median, quantile } from '../frame.ts'
import { timed, withRivals } from '../ssh.ts'

/** Both sides run commands in turn, so that the load of the machine affects both. */
export const line: Line = {
  id: 11,
  name: 'exec',
  run: ({ quick }) =>
    withRivals(async ({ ssh, master }) => {
      const [mine, theirs]: [number[], number[]] = [[], []]
      for (let i = 0; i < (quick ? 20 : 200); i++) {
        mine.push(await timed(() => ssh.exec('pve', ['hostname'])))
        theirs.push(await timed(() => master('hostname')))
      }
      const told = (f: number[], q: number) => `${quantile(f, q).toFixed(1)} ms`
      return [
        atMost(0.5, {
          id: '11',
          what: 'pooled exec, median, to ssh with ControlMaster',
          value: median(mine) / median(theirs),
          note: `${told(mine, 0.5)}, ssh ${told(theirs, 0.5)}`,
        }),
      ]
    }),
}
