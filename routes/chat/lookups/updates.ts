/** What `/updates` shows: waiting packages and images, needed reboots, the schedule and the last runs. */

import { en } from '../../../lib/assistant/chat/intents/languages/en.ts'
import type { Verb } from '../../../lib/assistant/chat/intents/languages/language.ts'
import { nameOfGuest, wordsFor } from '../../../lib/assistant/chat/intents/orders.ts'
import { uniqueName } from '../../../lib/assistant/chat/intents/site-names.ts'
import type { Asked, Lookup, Said } from '../../../lib/assistant/chat/lookups/lookup.ts'
import {
  asLines,
  inFull,
  joinNames,
  plainText,
} from '../../../lib/assistant/chat/lookups/saying.ts'
import { age, count } from '../../../lib/base/format.ts'
import { refIn, type SiteId } from '../../../lib/base/sites.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { GuestState, NodeState } from '../../../lib/cluster/state/types.ts'
import { describeEntry, entriesOf, type UpdateEntry } from '../../../views/updates/entries.ts'
import { scheduleLines } from '../../../views/updates/schedule.ts'
import type { SiteUpdates } from '../../../views/updates/updates.ts'
import { countUpdates, type UpdatesContext, updatesIn } from '../../updates/waiting.ts'

type GuestRow = SiteUpdates['guests'][number]
type NodeRow = SiteUpdates['nodes'][number]
type Row = Partial<GuestRow & NodeRow> & Pick<GuestRow, 'waiting' | 'last'> & { label: string }

const UPDATES =
  'update upgrade patch patching patched outdated package apt updated upgraded updating'
const IMAGES = 'image docker compose newer'
const MOST = 24
const MOST_OFFERS = 4

/** The verb of the order for the button of a row. */
const VERBS = {
  update: 'update',
  images: 'images',
  application: 'application',
  reboot: 'reboot',
} as const satisfies Record<Exclude<UpdateEntry['verb'], 'release' | undefined>, Verb>

const rebootOf = ({ label, needsReboot, kernel }: Row): string[] => {
  if (kernel?.needsReboot)
    return [`${label} needs a reboot for the kernel ${plainText(kernel.next ?? '')}.`]
  return needsReboot ? [`${label} needs a reboot, because ${plainText(needsReboot)}.`] : []
}

export const updateLookups = (app: UpdatesContext): Lookup[] => {
  const sitesOf = ({ snapshot }: Asked) =>
    updatesIn(app).filter(({ site }) => snapshot.nodes.some((node) => node.site === site))
  /** The sites with only the guests and nodes that are meant. */
  const narrow = (asked: Asked, guest?: GuestState, node?: NodeState): SiteUpdates[] => {
    const isOfGuests = asked.has('guest', 'vm', 'ct') || asked.says(IMAGES)
    const isBoth = !guest && !node && isOfGuests === asked.has('node')
    const shown = new Set(
      (guest ? [guest] : asked.snapshot.guests).map(({ site, vmid }) => refIn(site, vmid)),
    )
    return sitesOf(asked).map((one) => ({
      ...one,
      guests: (isBoth || guest || (isOfGuests && !node) ? one.guests : []).filter(({ vmid }) =>
        shown.has(refIn(one.site, vmid)),
      ),
      nodes: (isBoth || node || (!isOfGuests && !guest) ? one.nodes : []).filter(
        ({ name }) => !node || name === node.name,
      ),
    }))
  }
  const rowsIn = (sites: SiteUpdates[]): Row[] =>
    sites.flatMap(({ site, guests, nodes }) => [
      ...guests.map((row) => ({
        ...row,
        label: `${refIn(site, row.vmid)} ${plainText(row.name)}`,
      })),
      ...nodes.map((row) => ({ ...row, label: `Node ${plainText(row.name)}` })),
    ])
  const each = (
    say: (asked: Asked, rows: () => Row[], sites: () => SiteUpdates[]) => Said,
  ): Pick<Lookup, 'all' | 'guest' | 'node'> => {
    const about = (asked: Asked, guest?: GuestState, node?: NodeState): Said => {
      const sites = () => narrow(asked, guest, node)
      return say(asked, () => rowsIn(sites()), sites)
    }
    return { all: about, guest: about, node: (asked, node) => about(asked, undefined, node) }
  }
  const listEntries = (asked: Asked, one: SiteUpdates): UpdateEntry[] =>
    entriesOf(one, app.clock.now()).filter(
      ({ verb }) => !asked.says('image docker') || verb === 'images',
    )
  const orderOf = (
    { snapshot }: Asked,
    site: SiteId,
    { of, verb, state, newTag }: UpdateEntry,
  ): string[] => {
    if (!verb || verb === 'release' || state !== 'waits' || newTag) return []
    const guest = 'vmid' in of && snapshot.guests.find((g) => g.site === site && g.vmid === of.vmid)
    const name = guest ? nameOfGuest(snapshot, guest) : uniqueName(snapshot, site, of.name)
    return [wordsFor(VERBS[verb], name, undefined, en)]
  }
  const ONLY_RUNNING = 'Only running guests and nodes that are online are counted.'
  const lastRuns = (rows: Row[]): string => {
    const lines = rows.flatMap(({ label, last }) =>
      last
        ? [
            `${label}: ${last.outcome}, ${age(last.at, app.clock.now())} ago. ${last.text && plainText(last.text)}`,
          ]
        : [],
    )
    return lines.length > 0
      ? asLines('The last updates that I ran', lines, MOST)
      : `I have not run an update${rows.length === 1 ? ` of ${rows[0]!.label}` : ''} yet.`
  }
  const schedule = (asked: Asked): string =>
    sitesOf(asked)
      .flatMap(({ site, schedule }) =>
        scheduleLines(schedule).map((line) => `${site ? `${site}: ` : ''}${inFull(line)}`),
      )
      .join('\n\n')
  const common = { page: paths.updates(), isOnlyOnPage: true, tainted: true } as const

  return [
    {
      ...common,
      title: 'Waiting updates',
      isByKind: true,
      words: `${UPDATES} security_update security_patch security_fix new_image newer_image new_version newer_version`,
      claims:
        /\b(new|newer|old|stale|outdated|latest)\b.*\bimages?\b|\bimages?\b.*\b(old|stale|outdated|current|behind)\b|\b(newer|latest) version\b/,
      weak: 'security',
      beside: `pending waiting install ${IMAGES} container`,
      covers: ['update_status'],
      ...each((asked, rows, sites) => async () => {
        await countUpdates(app, asked.reader?.caller ?? { scope: 'view' })
        const lines = sites().flatMap((one) =>
          listEntries(asked, one).map((entry) =>
            inFull(describeEntry(entry, one.site, app.clock.now())),
          ),
        )
        if (lines.length > 0) return `${asLines('Updates', lines, MOST)}\n\n${ONLY_RUNNING}`
        const [only, second] = rows()
        return `I know of no update${only && !second ? ` for ${only.label}.` : `. ${ONLY_RUNNING}`}`
      }),
      offers(asked, subject) {
        const guest = subject?.kind === 'service' ? subject.service.guest : undefined
        const node = subject?.kind === 'node' ? subject.node : undefined
        return narrow(asked, subject?.kind === 'guest' ? subject.guest : guest, node)
          .flatMap((one) => listEntries(asked, one).flatMap((row) => orderOf(asked, one.site, row)))
          .slice(0, MOST_OFFERS)
      },
    },
    {
      ...common,
      title: 'Needed reboots',
      isByKind: true,
      words: 'need_reboot need_restart reboot_required reboot_needed pending_reboot reboot_pending',
      claims:
        /^(?!i |we ).*\b(needs?|needing|requires?|wants?|waiting (for|on)|due( for)?|pending) (a |to be |to )?(reboot|restart)\w*\b(?<=^(do|does|is|are|any|wh|which)\w* .*)|\b(reboots?|restarts?) (required|needed|pending|due)\b|\b(new|newer|pending) kernel/,
      beside: `kernel new ${UPDATES}`,
      ...each((_, rows) => {
        const unread = rows()
          .filter((row) => row.vmid === undefined && !row.kernel)
          .map(({ label }) => label)
        const none =
          rows().length === 1
            ? `As far as I know, ${rows()[0]!.label} needs no reboot.`
            : `Of the ${count(rows().length, 'machine')} that you ask about, I know of none that needs a reboot. ${ONLY_RUNNING}`
        const lines = rows().flatMap(rebootOf)
        return `${lines.length > 0 ? asLines('Needed reboots', lines, MOST) : none}${unread.length > 0 ? `\n\nThe kernel is not known of: ${joinNames(unread)}.` : ''}`
      }),
    },
    {
      ...common,
      title: 'Update schedule',
      words:
        'update_schedule auto_update automatic_update auto-update autoupdate scheduled_update unattended patch_day update_window next_update',
      claims:
        /^(?=.*\b(update|upgrade|patch))(?!.*\bback)(?=.*\b(schedul|automatic|auto\b|auto-?update|next\b|when (do|does|will|are)|(what|which) (day|time)|how often))/,
      ...each(schedule),
    },
    {
      ...common,
      title: 'Last updates',
      isByKind: true,
      words: 'last_update last_upgrade last_updated last_patched update_run rehearsal',
      claims:
        /^(?=.*\b(update|upgrade|patch|rehears))(?!.*\b(back ?up|need))(?=(so |and )?(when (was|were|did)|how did|how'?d|did|was|what (got|was)|why did)\b|.*\b(last|failed) (\w+ )?(update|upgrade|patch))/,
      knowsPast: true,
      ...each((asked, rows) => `${lastRuns(rows())}\n\n${schedule(asked)}`),
    },
  ]
}
