/** What a survey records in Home Assistant OS: the custom integrations of Core, and the backups of add-ons. */
import { seconds } from '../../../base/clock.ts'
import { CORE, findSlug, isCoreOrAddOn, SUPERVISOR_DATA } from '../../inside/home-assistant.ts'
import { clockIn } from '../../inside/parse-services.ts'
import { ASK_HA, listObjects, listRows, readWord } from '../../inside/supervisor-look.ts'
import type { NewChange } from '../types.ts'
import type { AddOnBackup, ServiceState, SupervisedState } from './types.ts'

/** Each backup costs one call of `ha`, and a survey has 20 s. */
const MOST_BACKUPS = 30
const LISTS_S = 8

/** Takes the slug of an add-on, or an empty word for all. Only the details of a backup have its versions. */
export const LIST_BACKUPS = `${ASK_HA}
list_backups() {
  slugs=$(ask_ha "[.backups[] | select(any(.content.addons[]; startswith(\\"$1\\")))] | sort_by((.protected | not), .date) | reverse | .[:${MOST_BACKUPS}][].slug, \\" \\"" backups) || return
  deadline=$(($(date +%s) + ${LISTS_S}))
  for slug in $slugs; do
    [ "$(date +%s)" -le "$deadline" ] || return
    ask_ha '{slug, name, date, protected, addons: [.addons[] | {slug, version}]}' backups info "$slug" || return
  done
  echo 'backups listed'
}`

export const OF_HOME_ASSISTANT = `${LIST_BACKUPS}
of_home_assistant() {
  echo supervised
  for manifest in ${SUPERVISOR_DATA}/homeassistant/custom_components/*/manifest.json; do
    [ -f "$manifest" ] || continue
    code=\${manifest%/*}
    echo "integration \${code##*/} $(stat -c %Z "$manifest" "$code"/*.py | sort -n | tail -n 1) $(jq -c .version "$manifest" | head -n 1)"
  done
  list_backups ''
}`

/** Returns the backups of one add-on, the newest first, or undefined if the Supervisor has not listed them all. */
export const parseBackups = (output: string, addOn: string): AddOnBackup[] | undefined => {
  if (!/^backups listed$/m.test(output)) return undefined
  const backups = listObjects(output).flatMap((one): AddOnBackup | [] => {
    const version = readWord(listRows(one.addons).find(({ slug }) => slug === addOn)?.version)
    const [slug, at] = [readWord(one.slug), typeof one.date === 'string' && Date.parse(one.date)]
    if (!slug || !version || !at) return []
    return { slug, name: readWord(one.name), at, version, isEncrypted: one.protected !== false }
  })
  return backups.sort((a, b) => b.at - a.at)
}

const INTEGRATION = /^integration (\w{1,60}) (\d{1,11}) (?:"([\w.+-]{1,40})"$)?/gm
const MOST_INTEGRATIONS = 200

/** `head` is what the survey has printed before its first service, at the time `at` (ms). */
export const parseSupervised = (
  head: string,
  container: string,
  at: number,
): SupervisedState | undefined => {
  if (!isCoreOrAddOn(container) || !/^supervised$/m.test(head)) return undefined
  const slug = findSlug(container)
  if (slug) return { integrations: [], backups: parseBackups(head, slug) }
  const integrations = [...head.matchAll(INTEGRATION)]
    .slice(0, MOST_INTEGRATIONS)
    .map(([, name = '', stamp = '', version = 'unknown']) => ({
      name,
      version,
      stamp,
      changedAt: clockIn(head, at)(seconds(Number(stamp))) ?? at,
    }))
  return { integrations }
}

export const compareIntegrations = (was: ServiceState, is: ServiceState): NewChange[] => {
  const known = was.supervised?.integrations
  if (!known || !is.supervised) return []
  return is.supervised.integrations.flatMap(
    ({ name, version, stamp, changedAt }): NewChange | [] => {
      const before = known.find((one) => one.name === name)
      if (before?.stamp === stamp && before.version === version) return []
      const items = [{ name: `custom_components/${name}`, before: before?.version, after: version }]
      return { kind: 'version', items, earliest: changedAt, latest: changedAt, services: [is.name] }
    },
  )
}

/** The Supervisor tags each image with the version of its application. */
export const readTagVersion = (tag = ''): string | undefined => /:(\w[\w.+-]*)$/.exec(tag)?.[1]

export const findUsableBackup = (
  backups: readonly AddOnBackup[] | undefined,
  version: string | undefined,
): AddOnBackup | undefined => backups?.find((one) => one.version === version && !one.isEncrypted)

/** An older Core does not tell that it runs in safe mode, so its outage would seem to be over. */
const TELLS_MODE_FROM = '2026.4'

export const hasSafeMode = ({ supervised, image }: ServiceState): boolean =>
  Boolean(supervised?.integrations.length) &&
  (readTagVersion(image?.tag) ?? '').localeCompare(TELLS_MODE_FROM, 'en', { numeric: true }) >= 0

/** `download`: the Supervisor installs the version again. `at` is the time of the backup (ms). */
export type SupervisedWay = {
  is: 'download' | 'backup' | 'safe-mode'
  version?: string
  at?: number
}

/** Lists the ways back to the version that a service has now. */
export const listSupervisedWays = (service: ServiceState): SupervisedWay[] => {
  const version = readTagVersion(service.image?.tag)
  if (!service.supervised || !version) return []
  const ways: SupervisedWay[] = []
  const backup = findUsableBackup(service.supervised.backups, version)
  if (backup) ways.push({ is: 'backup', version, at: backup.at })
  if (service.name === CORE) ways.push({ is: 'download', version })
  if (hasSafeMode(service)) ways.push({ is: 'safe-mode' })
  return ways
}
