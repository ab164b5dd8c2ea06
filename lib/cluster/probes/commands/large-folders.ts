/** What takes up the root disk of a node. Nothing is measured while it is less than 80 % full. */
import { plainName, probeCommand } from '../command.ts'

/** `size`: bytes, without the folders inside it that are listed themselves. */
export type LargeFolder = { path: string; size: number }

const MOST = 4

export const largeFolders = probeCommand<LargeFolder[]>({
  program: 'du',
  lines: /^\d+\t\//,
  // du prints a folder after those inside it, so a list that is cut off is still right.
  script: `used=$(df --output=pcent / | tr -dc 0-9)
[ -n "$used" ] || exit 3
[ "$used" -lt 80 ] || timeout 20 ionice -c 3 du -xk -d 4 -t 500M / 2>/dev/null
exit 0`,
  parse(output) {
    const folders: LargeFolder[] = []
    for (const [, kib, path = ''] of output.matchAll(/^(\d+)\t(\/.+)$/gm)) {
      const inside = folders.filter((other) => other.path.startsWith(`${path}/`))
      folders.push({
        path,
        size: inside.reduce((rest, { size }) => rest - size, Number(kib) * 1024),
      })
    }
    return folders
      .filter(({ size }) => size >= 500 * 1024 ** 2)
      .sort((a, b) => b.size - a.size)
      .slice(0, MOST)
      .map(({ path, size }) => ({ path: plainName(path), size }))
  },
})
