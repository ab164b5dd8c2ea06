/** What Jarvis may do, as text and JSON. */

import { tierLabels } from '../../lib/base/display-names.ts'
import { dateTime } from '../../lib/base/format.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { shown } from '../components/safe-text.ts'
import { barWords, choiceWords } from '../runbooks/repairs.ts'
import { limitNames, limitWords, type MachinesPage } from './automation.ts'
import { AWAY_CHOICE } from './away.ts'
import { exceptionText } from './exceptions.ts'
import { nightWords } from './hours.ts'
import { entries } from './levels.ts'

export const machinesText = (m: MachinesPage): string => {
  const { level, breaker, levels: table } = m
  const wide = Math.max(...limitNames.map((n) => limitWords[n].length))
  return [
    `LEVEL ${level} ${table[level].name}: ${table[level].meaning}`,
    breaker
      ? `BREAKER TRIPPED since ${dateTime(breaker.at, m.timeZone)}: ${shown(breaker.reason)}. Level 1 applies.`
      : 'The breaker has not tripped.',
    `Read-only mode: ${m.readOnly ? 'ON, nothing is changed' : 'off'}.`,
    `${AWAY_CHOICE}: ${m.fixesWhenAway ? 'on' : 'off'}.`,
    `Night: ${m.night ? nightWords(m.night) : 'none'}.`,
    '',
    'Limits per hour:',
    ...limitNames.map((n) => `  ${limitWords[n].padEnd(wide)}  ${m.limits[n]}`),
    '',
    'Repairs:',
    ...m.repairs.map(
      (r) => `  ${choiceWords[r.does].padEnd(9)}  ${r.name}${r.chosen ? ' (your choice)' : ''}`,
    ),
    '',
    m.exceptions.length > 0 ? 'Exceptions:' : 'No exceptions.',
    ...m.exceptions.map((e) => `  guest ${guestRef(e)}  ${exceptionText(e)}: ${shown(e.why)}`),
    '',
    m.overrides.length > 0 ? 'Stricter rules:' : 'No stricter rules.',
    ...m.overrides.map(
      (r) => `  ${r.id}  ${tierLabels[r.tier].padEnd(10)}  ${r.words}: ${shown(r.why)}`,
    ),
    '',
    ...entries(m).map(
      ([n, l]) => `  ${n === level ? '*' : ' '} ${n} ${l.name.padEnd(10)}  ${l.meaning}`,
    ),
  ].join('\n')
}

export const machinesJson = (m: MachinesPage) => ({
  level: m.level,
  counts: m.breaker ? 1 : m.level,
  breaker: m.breaker
    ? { at: new Date(m.breaker.at).toISOString(), reason: m.breaker.reason }
    : null,
  readOnly: m.readOnly,
  fixesWhenAway: m.fixesWhenAway,
  night: m.night ?? null,
  limits: m.limits,
  overrides: m.overrides.map(({ id, tier, why, tool, target, hours }) => ({
    id,
    tier,
    why,
    tool: tool ?? null,
    target: target ?? null,
    hours: hours ?? null,
  })),
  exceptions: m.exceptions.map((e) => ({ ...e, hours: e.hours ?? null })),
  repairs: m.repairs.map(({ name, does, chosen, bar }) => ({
    name,
    does,
    chosen: chosen ?? null,
    whyNotByItself: bar ? barWords[bar] : null,
  })),
  lastWeek: m.lastWeek,
  levels: entries(m).map(([n, line]) => ({ level: n, ...line })),
})
