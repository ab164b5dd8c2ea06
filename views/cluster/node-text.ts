/** The page of a node for a terminal and for scripts. */

import { reasonWords } from '../../lib/base/display-names.ts'
import { bytes, percent } from '../../lib/base/format.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { guestWords, use } from '../components/labels.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { changeLines, changesJson } from '../incidents/changes.ts'
import { problemLines } from '../incidents/object-problems.ts'
import { eventJson } from '../panels/events.ts'
import { guestJson } from '../panels/guests.ts'
import { incidentJson } from '../panels/incidents.ts'
import { nodeJson } from '../panels/nodes.ts'
import { storageJson } from '../panels/storage.ts'
import { loadBlocks, loadJson } from '../usage/load.ts'
import { usageBlocks, usageJson } from '../usage/machine.ts'
import { feedLines } from './event-list.ts'
import { curveLines, pastJson } from './graphs.ts'
import { block, gotJson } from './loaded.ts'
import {
  diskWords,
  factWords,
  isFailing,
  machinePairs,
  type NodePage,
  nodeCurves,
  warmthPairs,
} from './node.ts'
import { pairLines } from './page-header.ts'
import { guardedJson, guardedWords } from './protected-badge.ts'
import { ranges } from './time-range.ts'

const none = (lines: string[]) => (lines.length === 0 ? ['  None.'] : lines)

export const nodeText = (m: NodePage): string =>
  [
    `${shown(m.node.name)}  ${[...factWords(m), ...guardedWords(m.protectedObject)].join('  ')}`.replace(
      /\u2009/g,
      ' ',
    ),
    ...(m.problems.open.length > 0
      ? [block('Problems', { value: m.problems }, (problems) => problemLines(problems, m))]
      : []),
    block(ranges[m.past.range].words, { value: m.past }, (past) =>
      curveLines(past, nodeCurves(m), m),
    ),
    block('Machine', m.status, (s) => pairLines([...machinePairs(s), ...warmthPairs(m.node)])),
    ...loadBlocks(m.load),
    ...usageBlocks(m.usage),
    block('Guests', { value: m.guests }, (list) =>
      none(
        pairLines(
          list.map((g) => [
            `${guestRef(g)} ${shown(g.name, '')}`,
            `${guestWords(g)}${g.condition === 'running' ? `, CPU ${percent(g.cpu)}, memory ${use(g.memory)}` : ''}`,
          ]),
        ),
      ),
    ),
    block('Storage', { value: m.storages }, (list) =>
      none(
        pairLines(
          list.map((s) => [
            shown(s.storage),
            s.condition === 'available'
              ? use(s.use)
              : `${s.condition}${s.why ? `, ${shown(reasonWords(s.why))}` : ''}`,
          ]),
        ),
      ),
    ),
    block('Services', m.services, (list) =>
      none(
        pairLines(
          list.map((s) => [shown(s.service), `${shown(s.state)}${isFailing(s) ? '  !' : ''}`]),
        ),
      ),
    ),
    block('Disks', m.disks, (list) =>
      none(pairLines(list.map((d) => [shown(d.path), `${bytes(d.size)}, ${diskWords(d)}`]))),
    ),
    ...(m.changes?.changes.length ? [changeLines(m.changes, m).join('\n')] : []),
    block('Events', { value: m.events }, (events) => feedLines(events, m)),
  ].join('\n\n')

/** Bytes, fractions 0-1, seconds, ISO 8601; what could not be read is `{error}`. */
export const nodePageJson = (m: NodePage) => ({
  node: nodeJson(m.node),
  problems: m.problems.open.map(incidentJson),
  at: m.at === undefined ? null : iso(m.at),
  protected: guardedJson(m.protectedObject),
  history: pastJson(m.past),
  usage: { ...usageJson(m.usage), cpu: loadJson(m.load) },
  status: gotJson(m.status, (s) => ({ ...s, swap: s.swap ?? null })),
  services: gotJson(m.services, (list) =>
    list.map((s) => ({
      service: s.service,
      state: s.state,
      active: s.active ?? null,
      text: s.desc,
    })),
  ),
  disks: gotJson(m.disks, (list) =>
    list.map((d) => ({
      path: d.path,
      size: d.size ?? null,
      model: d.model,
      type: d.type,
      health: d.health,
      lifeLeft: d.lifeLeft ?? null,
    })),
  ),
  guests: m.guests.map(guestJson),
  storages: m.storages.map(storageJson),
  changes: changesJson(m.changes),
  events: m.events.map(eventJson),
})
