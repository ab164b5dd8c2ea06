/** Records the kernel and the packages of each node, and its network, mount and boot files. It only reads. */
import { type Clock, minutes, seconds } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import { keyOf } from '../base/keys.ts'
import type { Log } from '../base/log.ts'
import { keyIn, type SiteId } from '../base/sites.ts'
import type { ProbeResults } from '../cluster/probes/results.ts'
import type { ClusterSnapshot } from '../cluster/state/types.ts'
import type { Ssh } from '../ssh/ssh.ts'
import type { FileCopies } from './copies.ts'
import { compareSurveys } from './services/compare.ts'
import { parseListing } from './services/parse.ts'
import { LIST_FILES } from './services/scripts.ts'
import { readContents } from './services/survey.ts'
import type { Survey } from './services/types.ts'
import type { ChangeStore } from './store.ts'
import type { Span } from './types.ts'

export type NodeRecord = {
  /** Surveys each node whose kernel has been read again, and `node` in any case. Never rejects. */
  follow(node?: string): Promise<void>
}

export type KernelReadings = { probes: ProbeResults; probeAgain(node: string, name: string): void }

type Options = {
  site: SiteId
  clock: Pick<Clock, 'now'>
  log: Pick<Log, 'debug'>
  ssh: Pick<Ssh, 'exec'>
  store: ChangeStore
  copies: FileCopies
  cluster: KernelReadings
  snapshot(): Pick<ClusterSnapshot, 'nodes'>
  readPackages(object: string): Promise<readonly Span[]>
}

/** A change of this log only leads to a survey. */
const PACKAGE_LOG = '/var/log/dpkg.log'
const PATHS = [
  '/etc/network/interfaces',
  '/etc/network/interfaces.d',
  '/etc/systemd/network',
  '/etc/hosts',
  '/etc/resolv.conf',
  '/etc/fstab',
  '/etc/default/grub',
  '/etc/kernel/cmdline',
  '/etc/modules',
  '/etc/modprobe.d',
  PACKAGE_LOG,
]
const LIMIT_MS = seconds(20)
/** For this long after a boot, each poll asks for the kernel until it has been read. */
const BOOTS_MS = minutes(3)

export const createNodeRecord = (options: Options): NodeRecord => {
  const { clock, ssh, store, copies, cluster } = options
  const probedAt = new Map<string, number>()
  const sameAt = new Map<string, number>()
  const busy = new Set<string>()

  const survey = async (node: string, kernel: string, bootedAt: number): Promise<void> => {
    const run = async (script: string, args: readonly string[]): Promise<string> => {
      const { stdout } = await ssh.exec(node, ['sh', '-c', script, 'sh', ...args], {
        timeoutMs: LIMIT_MS,
      })
      if (!/(?:^|\n)end\n$/.test(stdout) || /^cut$/m.test(stdout))
        throw new Error('a script has not ended')
      return stdout
    }
    const object = keyIn(options.site, keyOf('node', node))
    const [before, at] = [store.surveyOf(object), clock.now()]
    const listing = parseListing(
      await run(
        LIST_FILES,
        PATHS.map((path) => `whole:${path}`),
      ),
      at,
    )
    const digest = JSON.stringify([listing.digest, copies.isOn()])
    if (digest === before?.digest && kernel === before.kernel) return void sameAt.set(node, at)

    const listed = listing.files
    const own = { added: [], excluded: [] }
    listed.delete(PACKAGE_LOG)
    const [packageRuns] = await Promise.all([
      options.readPackages(keyOf('node', node)),
      readContents(listed, { run, now: () => clock.now(), copies, own, before }),
    ])
    const files = Object.fromEntries([...listed].map(([path, { file }]) => [path, file]))
    const now: Survey = { at, digest, kernel, own, files, runs: '', services: [] }
    const changes = compareSurveys({
      before,
      now,
      listed,
      packageRuns,
      since: Math.max(sameAt.get(node) ?? 0, before?.at ?? 0),
      wasFollowed: () => before !== undefined,
      isFollowed: () => true,
    })
    if (before && before.kernel !== kernel) {
      const items = [{ name: 'kernel', before: before.kernel, after: kernel }]
      changes.push({ kind: 'version', earliest: bootedAt, latest: bootedAt, items })
    }
    store.saveSurvey(object, now, changes)
  }

  const followNode = async (node: string, upMs: number, isUrgent: boolean): Promise<void> => {
    const reading = cluster.probes.node('kernel', node)
    const bootedAt = clock.now() - upMs
    if ((reading.at ?? bootedAt) < bootedAt && upMs < BOOTS_MS) cluster.probeAgain(node, 'kernel')
    if (!reading.isKnown || busy.has(node) || (reading.at === probedAt.get(node) && !isUrgent))
      return
    probedAt.set(node, reading.at)
    busy.add(node)
    try {
      await survey(node, reading.value.running, bootedAt)
    } catch (error) {
      options.log.debug('changes: a node was not surveyed', { node, reason: messageOf(error) })
    }
    busy.delete(node)
  }

  return {
    async follow(node) {
      const online = options
        .snapshot()
        .nodes.filter(({ reach, uptime }) => reach === 'online' && uptime)
      await Promise.all(
        online.map(({ name, uptime = 0 }) => followNode(name, seconds(uptime), name === node)),
      )
    },
  }
}
