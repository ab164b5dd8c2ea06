/** The page of a guest for a terminal and for scripts. */

import { bytes } from '../../lib/base/format.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { SAVED_STATE } from '../backups/model.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { changeLines, changesJson } from '../incidents/changes.ts'
import { problemLines } from '../incidents/object-problems.ts'
import { eventJson } from '../panels/events.ts'
import { guestJson } from '../panels/guests.ts'
import { incidentJson } from '../panels/incidents.ts'
import { usageBlocks, usageJson } from '../usage/machine.ts'
import { feedLines } from './event-list.ts'
import { curveLines, pastJson } from './graphs.ts'
import { addressWords, factWords, type GuestPage, guestCurves, neverWords } from './guest.ts'
import { actionLines } from './guest-actions.ts'
import { configPairs } from './guest-config.ts'
import { insideBlocks, insideJson } from './guest-inside.ts'
import { block, gotJson } from './loaded.ts'
import { pairLines } from './page-header.ts'
import { guardedJson, guardedWords } from './protected-badge.ts'
import { ranges, whenOf } from './time-range.ts'

export const guestText = (m: GuestPage): string => {
  const { guest: g } = m
  return [
    `${guestRef(g)} ${shown(g.name, '')}  ${[...factWords(m), ...addressWords(m.addresses), ...guardedWords(m.protectedObject)].join('  ')}`.replace(
      /\u2009/g,
      ' ',
    ),
    ...(m.problems.open.length > 0
      ? [block('Problems', { value: m.problems }, (problems) => problemLines(problems, m))]
      : []),
    block(ranges[m.past.range].words, { value: m.past }, (past) =>
      curveLines(past, guestCurves(m), m),
    ),
    ...insideBlocks(m.inside),
    ...usageBlocks(m.usage),
    block('Actions', { value: m.actions }, actionLines),
    block('Settings', m.config, (config) => pairLines(configPairs(g.kind, config, m.pending))),
    block('Snapshots', m.snapshots, (list) =>
      list.length === 0
        ? ['  None.']
        : pairLines(
            list
              .toReversed()
              .map((s) => [shown(s.name), s.at === undefined ? '–' : whenOf(s.at * 1000, m)]),
          ),
    ),
    block('Backups', m.backups, (files) =>
      files.length === 0
        ? [`  ${neverWords(m)}`]
        : pairLines(
            files.map((f) => [
              f.ctime === undefined ? '–' : whenOf(f.ctime * 1000, m),
              `${bytes(f.size)} on ${shown(f.storage)}${f.isSavedState ? `, ${SAVED_STATE}` : ''}${f.protected ? ', protected' : ''}`,
            ]),
          ),
    ),
    ...(m.changes?.changes.length ? [changeLines(m.changes, m).join('\n')] : []),
    block('Events', { value: m.events }, (events) => feedLines(events, m)),
  ].join('\n\n')
}

const at = (seconds: number | undefined) => (seconds === undefined ? null : iso(seconds * 1000))

/** Bytes, fractions 0-1, seconds, ISO 8601; what could not be read is `{error}`. */
export const guestPageJson = (m: GuestPage) => ({
  guest: guestJson(m.guest),
  at: m.at === undefined ? null : iso(m.at),
  problems: m.problems.open.map(incidentJson),
  history: pastJson(m.past),
  usage: usageJson(m.usage),
  actions: m.actions.offers.map((o) => ({ verb: o.verb, whyNot: o.whyNot ?? null })),
  busy: m.actions.busy ?? null,
  protected: guardedJson(m.protectedObject),
  inside: insideJson(m.inside),
  config: gotJson(m.config, (config) => config.all),
  pending: m.pending ?? null,
  addresses: gotJson(m.addresses, (list) =>
    list.map((n) => ({ name: n.name, mac: n.mac ?? null, addresses: n.addresses })),
  ),
  snapshots: gotJson(m.snapshots, (list) =>
    list.map((s) => ({
      name: s.name,
      description: s.description,
      at: at(s.at),
      parent: s.parent ?? null,
      memory: s.vmstate,
    })),
  ),
  backups: gotJson(m.backups, (files) =>
    files.map((f) => ({
      volid: f.volid,
      storage: f.storage,
      at: at(f.ctime),
      size: f.size ?? null,
      protected: f.protected,
      notes: f.notes ?? null,
    })),
  ),
  uncovered: m.backup?.uncovered ?? null,
  changes: changesJson(m.changes),
  events: m.events.map(eventJson),
})
