/** `npm run bench -- changes`: the size of the record of changes during a simulated year of 30 guests. */
import { createHash, randomBytes } from 'node:crypto'
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { days, minutes } from '../../lib/base/clock.ts'
import { compareSurveys } from '../../lib/cluster/changes/services/compare.ts'
import type { ListedFile } from '../../lib/cluster/changes/services/parse.ts'
import type { ServiceState, Survey } from '../../lib/cluster/changes/services/types.ts'
import { KEPT_MS } from '../../lib/cluster/changes/store.ts'
import { openRecord } from './record.ts'

const GUESTS = 30
const SERVICES = ['app', 'proxy', 'database']
const FILES_OF_SERVICE = 20
const PACKAGES_OF_UPGRADE = 40
const FILE_BYTES = 4000
/** An application rewrites this file each day in some of the guests. */
const REWRITTEN = { path: '/etc/app/state.yaml', bytes: 16_000, guests: 3 }
const TARGET_MB = 50

type Guest = { object: string; listed: Map<string, ListedFile>; survey?: Survey }

const { data, db, store, copies } = await openRecord()
const paths = SERVICES.flatMap((name) =>
  Array.from({ length: FILES_OF_SERVICE }, (_, index) => `/etc/${name}/part-${index}.conf`),
)
const packages = Array.from({ length: PACKAGES_OF_UPGRADE }, (_, index) => `libexample${index}`)

/** Random hex digits compress only to a half, and no two guests share a copy. */
const write = ({ listed }: Guest, path: string, size: number, at: number): void => {
  const content = Buffer.from(randomBytes(size / 2).toString('hex'))
  const id = copies.identify(createHash('sha256').update(content).digest('hex'))
  copies.keep(id, content)
  const stamp = `${size} ${at / 1000} ${at / 1000}`
  listed.set(path, {
    file: { type: 'file', uid: 0, gid: 0, mode: '644', id, size, stamp },
    changedAt: at,
    writtenAt: at,
  })
}

const upgrade = ({ object }: Guest, week: number, at: number): void => {
  const items = packages.map((name) => ({
    name,
    at,
    before: `2.4.1-1+deb13u${week}`,
    after: `2.4.1-1+deb13u${week + 1}`,
  }))
  store.replacePackages(object, at, [{ earliest: at, latest: at, items }])
}

const survey = (guest: Guest, at: number, loadedAt: number): number => {
  const { listed, survey: before } = guest
  const services = SERVICES.map(
    (name): ServiceState => ({
      kind: 'unit',
      name: `${name}.service`,
      roots: [{ scope: 'whole', path: `/etc/${name}` }],
      packages: [name],
      libraries: packages,
      versions: {},
      loadedAt,
      provedAt: loadedAt,
    }),
  )
  const files = Object.fromEntries([...listed].map(([path, { file }]) => [path, file]))
  const now = { at, digest: `${at}`, runs: '', own: { added: [], excluded: [] }, services, files }
  const changes = compareSurveys({
    before,
    now,
    listed,
    since: at - minutes(5),
    packageRuns: [],
    wasFollowed: () => before !== undefined,
    isFollowed: () => true,
  })
  store.saveSurvey(guest.object, now, changes)
  guest.survey = now
  return changes.length
}

/** Returns the MB that the files of a folder take on the disk, in whole blocks. */
const measure = (folder: string): number =>
  readdirSync(folder).reduce((sum, name) => sum + statSync(join(folder, name)).blocks * 512, 0) /
  1e6

const guests = Array.from(
  { length: GUESTS },
  (_, index): Guest => ({ object: `guest/${100 + index}`, listed: new Map() }),
)
const began = Date.UTC(2026, 0, 1)
for (const guest of guests) for (const path of paths) write(guest, path, FILE_BYTES, began)

let edits = 0
let peak = { database: 0, copied: 0 }
for (let day = 0; day < 365; day++) {
  const [at, week, isWeekly] = [began + days(day), Math.floor(day / 7), day % 7 === 0]
  const rewriting = guests.slice(0, REWRITTEN.guests)
  for (const guest of isWeekly ? guests : rewriting) {
    if (rewriting.includes(guest)) write(guest, REWRITTEN.path, REWRITTEN.bytes, at)
    if (isWeekly) {
      write(guest, paths[week % paths.length]!, FILE_BYTES, at)
      upgrade(guest, week, at)
    }
    edits += survey(guest, at, began + days(7 * week))
  }
  // Jarvis sweeps each night. A weekly sweep saves time here, and can only make the figure larger.
  if (!isWeekly) continue
  const [database, copied] = [measure(data), measure(join(data, 'secrets.file-copies'))]
  if (database + copied > peak.database + peak.copied) peak = { database, copied }
  copies.sweep(store.listContents(), Date.now())
  store.deleteBefore(at - KEPT_MS)
}
const kept = guests.flatMap(({ object }) => store.of(object)).length
db.close()

const total = peak.database + peak.copied
console.log(`${GUESTS} guests had ${edits} edits in a year. The record ends with ${kept} changes.`)
console.log(
  `At its largest: database ${peak.database.toFixed(1)} MB, copies ${peak.copied.toFixed(1)} MB, together ${total.toFixed(1)} MB (target: ${TARGET_MB}).`,
)
process.exitCode = total < TARGET_MB ? 0 : 1
