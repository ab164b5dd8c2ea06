/** npm run test:real -- updaters FOLDER: what Jarvis reads in each script of a checkout of the community scripts. */
import { describeUpdaters } from './upstream/updaters.ts'

const [folder] = process.argv.slice(2)
if (!folder) {
  console.error('Name the folder of a checkout of community-scripts/ProxmoxVE.')
  process.exit(2)
}

const counts = new Map()
for (const { file, kind, detail } of describeUpdaters(folder)) {
  counts.set(kind, (counts.get(kind) ?? 0) + 1)
  console.log(`${file.padEnd(32)} ${kind}: ${detail}`)
}
for (const [kind, count] of counts) console.log(`${String(count).padStart(4)} ${kind}`)
process.exit(counts.has('not recognised') ? 1 : 0)
