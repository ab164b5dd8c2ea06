/**
 * Checks the certificate and clock of each node, the privileges of each token, quorum and storages.
 * A node that answers 403 counts as reachable.
 */
import type { Clock } from '../../../base/clock.ts'
import { type ClusterConfig, tokenFor } from '../../../base/config/cluster.ts'
import type { Config } from '../../../base/config/config.ts'
import { toAppError } from '../../../base/errors.ts'
import { count, duration } from '../../../base/format.ts'
import { DEFAULT_SITE } from '../../../base/sites.ts'
import { optionsFor } from '../configured-nodes.ts'
import { loginByToken, type SessionOptions, type SetupSession } from '../first-connection.ts'
import { checkToken, type LackingPrivilege } from '../verify-token.ts'
import { checkEnvironments } from './environments.ts'
import { bad, checked, type DoctorFinding, ok, warn } from './finding.ts'
import { checkApiProbes } from './probes.ts'

/**
 * Seconds. Tickets and tokens expire by the clock of the node, and ages on the pages depend on it.
 */
const SKEW_WARN_S = 5
const SKEW_BAD_S = 60

/** All sites at once, so that a silent one delays no other. */
export const checkClusters = async (
  { clusters }: Config,
  clock: Clock,
): Promise<DoctorFinding[]> => {
  const all = clusters.map(async (site) => {
    const forSite = (text: string) =>
      site.id ? text.replaceAll('jarvis setup', `$& --site ${site.id}`) : text
    return (await checkCluster(site, clock)).map((finding) => ({
      ...finding,
      text: forSite(finding.text),
      ...(finding.mend && { mend: forSite(finding.mend) }),
      ...(clusters.length > 1 && { site: site.id ?? DEFAULT_SITE }),
    }))
  })
  return (await Promise.all(all)).flat()
}

const checkCluster = async (cluster: ClusterConfig, clock: Clock): Promise<DoctorFinding[]> => {
  const audit = tokenFor(cluster, 'audit')
  if (!audit) return [bad('cluster', 'No token has the role audit.', 'jarvis setup')]
  const nodes = await Promise.all(
    cluster.nodes.map(async (node) => {
      const options = optionsFor(cluster, node, clock)
      const findings = await checked(node.name, () => checkNode(node.name, options, audit))
      return {
        name: node.name,
        needs: options,
        findings,
        isReachable: findings.some((f) => f.name === node.name && f.state === 'ok'),
      }
    }),
  )
  const findings = nodes.flatMap((n) => n.findings)
  const answering = nodes.filter((n) => n.isReachable).map((n) => n.name)
  const reachable = nodes.find((n) => n.isReachable)?.needs
  if (!reachable)
    return [
      ...findings,
      bad(
        'cluster',
        'No node can be reached with the token, so privileges and quorum were not checked.',
        'Fix the problems above first.',
      ),
    ]
  return [
    ...findings,
    ...(await checkRights(cluster, reachable)),
    ...(await checkState(reachable, audit)),
    ...(await checked('probes', () => checkApiProbes(cluster, answering, clock))),
    ...(await checked('environments', () => checkEnvironments(cluster, reachable))),
  ]
}

const withSession = async <T>(
  options: SessionOptions,
  token: { id: string; secret: string },
  work: (session: SetupSession) => Promise<T>,
): Promise<T> => {
  const session = loginByToken(options, token)
  try {
    return await work(session)
  } finally {
    session.close()
  }
}

/** Checks the certificate, the API version and the clock of a node. */
const checkNode = (
  name: string,
  options: SessionOptions,
  audit: { id: string; secret: string },
): Promise<DoctorFinding[]> =>
  withSession(options, audit, async (session) => {
    const { version } = await session.call<{ version: string }>('GET', '/version')
    const certificate = options.trust.fingerprint
      ? 'the pinned certificate'
      : 'a certificate of the cluster’s CA'
    return [
      ok(name, `Answers with ${certificate}, Proxmox VE ${version}.`),
      ...(await checkClock(name, options.clock, session)),
    ]
  })

const checkClock = (name: string, clock: Clock, session: SetupSession) =>
  checked(`${name} clock`, async () => {
    const sentAt = clock.now()
    const { time } = await session.call<{ time: number }>('GET', `/nodes/${name}/time`)
    const ours = (sentAt + clock.now()) / 2000
    return checkSkew(name, time - ours)
  }).then((findings) => findings.map(withoutPermissionError))

/** Missing privileges are listed by the token check, with the command that grants them. */
const withoutPermissionError = (finding: DoctorFinding): DoctorFinding =>
  finding.refused
    ? warn(
        finding.name,
        'Not visible with this token. Its missing privileges are listed with the token.',
      )
    : finding

const checkSkew = (name: string, seconds: number): DoctorFinding => {
  const difference = Math.abs(seconds)
  const text = `Its clock is ${difference < 1 ? 'in sync' : `${duration(difference)} ${seconds > 0 ? 'ahead' : 'behind'}`}.`
  const mend = `Run on ${name} and on this machine: timedatectl set-ntp true`
  if (difference > SKEW_BAD_S) return bad(`${name} clock`, text, mend)
  return difference > SKEW_WARN_S ? warn(`${name} clock`, text, mend) : ok(`${name} clock`, text)
}

/**
 * Missing `audit` privileges are errors, because nothing can be shown. Others only disable some
 * actions.
 */
const checkRights = async (
  cluster: ClusterConfig,
  reachable: SessionOptions,
): Promise<DoctorFinding[]> => {
  const findings: DoctorFinding[] = []
  for (const token of cluster.tokens) {
    const name = `token ${token.id}`
    const rows = await checked(name, async () => {
      const missing = await checkToken(reachable, token)
      if (missing.length === 0) return ok(name, `Has all privileges for ${token.roles.join(', ')}.`)
      const toEdit = missing.filter((m) => m.role === 'manage' && m.privilege !== 'VM.Console')
      return [
        ...missing
          .filter((m) => !toEdit.includes(m))
          .map(({ role, privilege, path, why, partly, mend }) => {
            const text = `${partly ? 'Only partly has' : 'Lacks'} ${privilege} on ${path}: ${why}.`
            return role === 'audit' && !partly ? bad(name, text, mend) : warn(name, text, mend)
          }),
        ...cannotEdit(name, toEdit),
      ]
    })
    findings.push(...rows)
  }
  return findings
}

/** One finding for all of them: a token that was made for consoles lacks seven. */
const cannotEdit = (name: string, missing: LackingPrivilege[]): DoctorFinding[] => {
  const privileges = missing.map(({ privilege }) => privilege).join(', ')
  const text = `Lacks ${privileges} on some or all paths: edits of guests that need them work only over SSH.`
  return missing.slice(0, 1).map(({ mend }) => warn(name, text, mend))
}

const checkState = async (
  reachable: SessionOptions,
  audit: { id: string; secret: string },
): Promise<DoctorFinding[]> =>
  withSession(reachable, audit, async (session) =>
    [
      ...(await checked('quorum', () => quorum(session))),
      ...(await checked('storages', () => storages(session))),
    ].map(withoutPermissionError),
  ).catch((error) => [bad('cluster', toAppError(error).message)])

type StatusRow = { type: string; quorate?: number; nodes?: number; online?: number; name: string }

const quorum = async (session: SetupSession): Promise<DoctorFinding[]> => {
  const rows = await session.call<StatusRow[]>('GET', '/cluster/status')
  const off = rows.filter((r) => r.type === 'node' && Number(r.online) === 0).map((r) => r.name)
  const warnings = off.map((name) => warn('quorum', `Node ${name} is offline.`))
  const row = rows.find((r) => r.type === 'cluster')
  if (!row) return [ok('quorum', 'A single node needs no quorum.'), ...warnings]
  // The first answer can be stale (lib/cluster/proxmox/quorum/status.ts).
  const ha = await session.call<StatusRow[]>('GET', '/cluster/ha/status/current').catch(() => [])
  return Number((ha.find((r) => r.type === 'quorum') ?? row).quorate) === 1
    ? [ok('quorum', `The cluster of ${count(row.nodes ?? 0, 'node')} is quorate.`), ...warnings]
    : [
        bad(
          'quorum',
          'The cluster has no quorum.',
          'Start the other nodes. To see which are missing: pvecm status',
        ),
      ]
}

const storages = async (session: SetupSession): Promise<DoctorFinding> => {
  const rows = await session.call<{ storage: string }[]>('GET', '/storage')
  return rows.length > 0
    ? ok('storages', `${count(rows.length, 'storage')} can be read.`)
    : warn('storages', 'No storage is visible. The token may lack Datastore.Audit.')
}
