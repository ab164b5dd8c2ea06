/** The temperatures of nodes. */

import { isFresh } from '../../../base/clock.ts'
import { sensorLabel } from '../../../base/display-names.ts'
import { age, count } from '../../../base/format.ts'
import { paths } from '../../../base/urls.ts'
import type { ClusterSnapshot, NodeState } from '../../../cluster/state/types.ts'
import type { Asked, Lookup } from './lookup.ts'
import { offlineState } from './nodes.ts'
import { joinNames, plainText, withAge } from './saying.ts'

/** Read over SSH, so each temperature has its own age. */
const describeTemperature = (n: NodeState, { parts, now }: ClusterSnapshot): string => {
  const name = plainText(n.name)
  if (n.reach !== 'online') return `${name} is ${offlineState(n)}, so its temperature is not known`
  const { temperatures: t } = n
  if (!t) return `the temperature of ${name} is not known: its sensors were never read`
  if (t.failure)
    return `the temperature of ${name} is not known: ${plainText(t.failure.text).replace(/\.$/, '')}`
  if (!t.hottest) return `${name} shows no temperature`
  const ago = `${age(t.at, now)} ago`
  const limit = parts.temperatures.limit
  const when = isFresh({ at: t.at, limit }, now) ? `as of ${ago}` : `stale, read ${ago}`
  const { celsius, warn, crit } = t.hottest
  const bad =
    celsius >= crit ? `, over its limit of ${crit}` : celsius >= warn ? `, over ${warn}` : ''
  return `${name} ${Math.round(celsius)}\u2009°C at ${sensorLabel(t.hottest.name, plainText)}${bad} (${when})`
}

const capitalise = (says: string, like: string) =>
  says.startsWith(like) ? says : `${says[0]!.toUpperCase()}${says.slice(1)}`

/** Adds a warning if the data of the nodes is stale. */
const withStaleWarning = ({ parts, now }: ClusterSnapshot, says: string) =>
  isFresh(parts.resources, now) ? says : withAge(parts.resources, now, says)

const inSentence = (n: NodeState, snapshot: ClusterSnapshot): string =>
  `${capitalise(describeTemperature(n, snapshot), plainText(n.name))}.`

const otherSensors = ({ temperatures: t, reach }: NodeState): string => {
  const others =
    reach === 'online' ? (t?.sensors ?? []).filter((s) => s.name !== t?.hottest?.name) : []
  const said = others.map(
    (s) => `${sensorLabel(s.name, plainText)} ${Math.round(s.celsius)}\u2009°C`,
  )
  return said.length > 0 ? ` ${joinNames(said, 8)}.` : ''
}

const ranked = (asked: Asked): string => {
  const { snapshot } = asked
  const known = snapshot.nodes.filter((n) => n.reach === 'online' && n.temperatures?.hottest)
  const heatOf = (n: NodeState) => n.temperatures!.hottest!
  const isOver = (n: NodeState) => Number(heatOf(n).celsius >= heatOf(n).warn)
  known.sort((a, b) => isOver(b) - isOver(a) || heatOf(b).celsius - heatOf(a).celsius)
  const first = known.at(asked.has('least') ? -1 : 0)
  if (!first) return 'No temperature is known.'
  const missing = snapshot.nodes.length - known.length
  const but = missing === 0 ? '' : ` Of ${count(missing, 'node')} it is not known.`
  return `${asked.has('least') ? 'The coolest' : 'The hottest'}: ${describeTemperature(first, snapshot)}.${but}`
}

const PARTS = 'nvme ssd disk disks drive hdd sensor'

export const temperatureLookup: Lookup = {
  title: 'Temperature',
  covers: ['temperatures'],
  words: `temperature hot hotter hottest warm warmest heat overheat overheating coolest coldest thermal
    degree celsius sensor cooking toasty`,
  beside: `cpu core processor running ${PARTS}`,
  page: paths.nodesAt('temperatures'),
  node: ({ snapshot }, n) => withStaleWarning(snapshot, inSentence(n, snapshot) + otherSensors(n)),
  all(asked) {
    const { snapshot } = asked
    const each = (n: NodeState) =>
      inSentence(n, snapshot) + (asked.says(PARTS) ? otherSensors(n) : '')
    const text = asked.has('most', 'least') ? ranked(asked) : snapshot.nodes.map(each).join(' ')
    return withStaleWarning(snapshot, text)
  },
}
