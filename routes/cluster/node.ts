/** `GET /nodes/:node`: one node. A node that is off is not sent any request. */

import { isFresh } from '../../lib/base/clock.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { splitKey } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { clusterOf, onlySite } from '../../lib/cluster/sites/rows.ts'
import { explainLoad } from '../../lib/cluster/state/load.ts'
import type { NodeState } from '../../lib/cluster/state/types.ts'
import { listTiles } from '../../views/applications/tiles.ts'
import { type NodePage, nodePage } from '../../views/cluster/node.ts'
import { nodePageJson, nodeText } from '../../views/cluster/node-text.ts'
import { type RangeName, ranges } from '../../views/cluster/time-range.ts'
import { reachWords } from '../../views/components/labels.ts'
import { shown } from '../../views/components/safe-text.ts'
import { signsOf } from '../../views/panels/problem-signs.ts'
import type { AppContext } from '../context.ts'
import { nodeIn, protectedObjectOf, wakeable } from '../http/find-or-404.ts'
import { formIn } from '../http/page-formats.ts'
import type { Ctx } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { undescribed } from '../http/schemas.ts'
import { problemsOf } from '../incidents/objects.ts'
import { withDifferences } from '../incidents/watched-files.ts'
import { deferring } from './deferred-reads.ts'
import { pastOf } from './graph-data.ts'
import { readHistory } from './history.ts'
import { createReader, notAsked } from './live-reads.ts'
import { machineQuery, readMachineUsage } from './machine-usage.ts'
import { extraOf } from './panel-data.ts'

const SHOWN_EVENTS = 12

export const showNode = route(
  {
    method: 'get',
    path: paths.node(':node'),
    scope: 'view',
    summary: 'One node: state, load history, services, disks, guests, storages, changes, events.',
    response: undescribed,
    params: { node: 'Its name or alias.' },
    query: machineQuery,
    types: pageTypes,
    outcomes: {
      404: 'There is no such node; the response suggests the most similar.',
      503: 'There is no snapshot of the cluster yet.',
    },
  },
  async ({ c, caller, params, query: { span: range, folders }, send }, app) => {
    const node = wakeable(app, nodeIn(app.cluster.snapshot(), params.node))
    const snapshot = onlySite(app.cluster.snapshot(), node.site)
    formIn(c)
    const [{ samples, ...asked }, usage] = await Promise.all([
      ask(c, app, node, range),
      readMachineUsage(c, app, node, caller, folders),
    ])
    const now = app.clock.now()
    const subject = keyOf('node', node.name)
    const page: NodePage = {
      now,
      timeZone: app.config.timeZone,
      node,
      signs: signsOf(snapshot, extraOf(app, false)),
      thresholds: app.incidents.thresholds.of(subject),
      at: snapshot.parts.resources.at,
      guests: snapshot.guests.filter((g) => g.node === node.name),
      apps: listTiles(snapshot, extraOf(app, false)).filter(
        (one) => !one.guest && one.node?.name === node.name,
      ),
      storages: snapshot.storages.filter((s) => s.nodes.includes(node.name)),
      past: pastOf(app, {
        subject,
        range,
        own: ['cpu', 'memory', 'netin', 'netout', 'temperature'],
        isNow: node.reach === 'online' && isFresh(snapshot.parts.resources, now),
        rrd: { cpu: 'cpu', memory: 'memused', netin: 'netin', netout: 'netout', load: 'loadavg' },
        samples,
      }),
      ...asked,
      usage,
      load: node.reach === 'online' ? explainLoad(node, snapshot, app.cluster.probes) : undefined,
      protectedObject: protectedObjectOf(app, { kind: 'node', id: node.name }),
      problems: problemsOf(c, app, subject),
      changes: withDifferences(
        { changes: app.sites.of(node.site).changes.of(splitKey(subject).key) },
        app,
        caller,
        subject,
      ),
      actions: { whyNot: whyNotDown(c, app, node) },
      events: readHistory(app, {
        subject,
        since: now - ranges[range].ms,
        limit: SHOWN_EVENTS,
        openOnly: c.get('caller')?.scope === 'view',
      }),
    }
    return send({
      // Each count of the folders loads the disk, and is audited.
      html: () => ({ ...nodePage(page), isStill: folders !== undefined }),
      text: () => nodeText(page),
      json: () => nodePageJson(page),
    })
  },
)

/** Why the node cannot be restarted, judged by the snapshot. The tool executor checks again. */
const whyNotDown = (c: Ctx, { stop, cluster }: AppContext, node: NodeState): string | undefined => {
  const caller = c.get('caller')
  if (!caller || caller.kind === 'wall' || caller.scope === 'view')
    return 'You have read-only access.'
  if (stop.state().pressed) return 'STOP is pressed.'
  if (node.answersSsh) return `The API of ${shown(node.name)} does not answer.`
  if (node.reach !== 'online') return `${shown(node.name)} is not on.`
  return clusterOf(cluster.snapshot(), node.site).quorate === false
    ? 'The cluster has no quorum.'
    : undefined
}

const ask = async (c: Ctx, app: AppContext, node: NodeState, range: RangeName) => {
  if (node.reach === 'offline') {
    const moment = { now: app.clock.now(), timeZone: app.config.timeZone }
    const not = notAsked(`${shown(node.name)} is ${reachWords(node.reach, node.since, moment)}.`)
    return { status: not, services: not, disks: not, samples: not }
  }
  const { nodes } = app.proxmox
  const read = createReader(app)
  const readSlow = deferring(c, read)
  const [status, services, disks, samples] = await Promise.all([
    read((o) => nodes.status(node.name, o)),
    app.live.reuse(c, 'services', () => readSlow((o) => nodes.services(node.name, o))),
    app.live.reuse(c, 'disks', () => readSlow((o) => nodes.disks(node.name, o))),
    read((o) => nodes.rrd(node.name, range, o)),
  ])
  const hasFailure =
    disks.value?.some(({ health }) => /fail|exceeded/i.test(health)) ||
    services.value?.some((s) => [s.state, s.active].includes('failed'))
  if (hasFailure) reportFailure(app, node.name)
  return { status, services, disks, samples }
}

/** The page knows more than the slow probes, and what it shows as failed must be an incident. */
const reportFailure = ({ cluster }: AppContext, node: string): void => {
  cluster.probeAgain(node, 'disks', 'failedServices')
  void cluster.refresh()
}
