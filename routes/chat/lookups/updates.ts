/** What `/updates` shows: waiting packages and images, needed reboots, the schedule and the last runs. */
import { seconds, sleep } from '../../../lib/base/clock.ts'
import { age, count } from '../../../lib/base/format.ts'
import { refIn } from '../../../lib/base/sites.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { Asked, Lookup, Said } from '../../../lib/chat/lookups/lookup.ts'
import { asLines, joinNames, plainText } from '../../../lib/chat/lookups/saying.ts'
import type { GuestState, NodeState } from '../../../lib/cluster/state/types.ts'
import { scheduleLines } from '../../../views/updates/schedule.ts'
import type { SiteUpdates } from '../../../views/updates/updates.ts'
import type { RouteServices } from '../../context.ts'
import { type UpdatesContext, updatesIn } from '../../updates/waiting.ts'

type GuestRow = SiteUpdates['guests'][number]
type NodeRow = SiteUpdates['nodes'][number]
type Row = Partial<GuestRow & NodeRow> & Pick<GuestRow, 'waiting' | 'last'> & { label: string }

const UPDATES =
  'update upgrade patch patching patched outdated package apt updated upgraded updating'
const IMAGES = 'image docker compose newer'
const COUNT_MS = seconds(5)
const MOST = 24

const imagesOf = ({ images }: Row): string[] =>
  (images?.found?.waiting ?? []).map(({ name }) => plainText(name))

const waitingIn = (row: Row): string => {
  const { label, waiting, security } = row
  const ofSecurity = security === undefined || !waiting ? '' : `, ${security} of them for security`
  const packages =
    waiting === undefined
      ? 'its packages were not counted'
      : `${count(waiting, 'waiting package')}${ofSecurity}`
  const images = imagesOf(row)
  return `${label}: ${packages}${images.length > 0 ? `; a newer Docker image for ${joinNames(images)}` : ''}.`
}

const rebootOf = ({ label, needsReboot, kernel }: Row): string[] => {
  if (kernel?.needsReboot)
    return [`${label} needs a reboot for the kernel ${plainText(kernel.next ?? '')}.`]
  return needsReboot ? [`${label} needs a reboot, because ${plainText(needsReboot)}.`] : []
}

export const updateLookups = (app: UpdatesContext & Pick<RouteServices, 'stop'>): Lookup[] => {
  const sitesOf = ({ snapshot }: Asked) =>
    updatesIn(app).filter(({ site }) => snapshot.nodes.some((node) => node.site === site))
  const rowsOf = (asked: Asked, guest?: GuestState, node?: NodeState): Row[] => {
    const isOfGuests = asked.has('guest', 'vm', 'ct') || asked.says(IMAGES)
    const isBoth = !guest && !node && isOfGuests === asked.has('node')
    const shown = new Set(
      (guest ? [guest] : asked.snapshot.guests).map(({ site, vmid }) => refIn(site, vmid)),
    )
    return sitesOf(asked).flatMap(({ site, guests, nodes }) => [
      ...(isBoth || guest || (isOfGuests && !node) ? guests : [])
        .filter(({ vmid }) => shown.has(refIn(site, vmid)))
        .map((row) => ({ ...row, label: `${refIn(site, row.vmid)} ${plainText(row.name)}` })),
      ...(isBoth || node || (!isOfGuests && !guest) ? nodes : [])
        .filter(({ name }) => !node || name === node.name)
        .map((row) => ({ ...row, label: `Node ${plainText(row.name)}` })),
    ])
  }
  const each = (
    say: (asked: Asked, rows: () => Row[]) => Said,
  ): Pick<Lookup, 'all' | 'guest' | 'node'> => ({
    all: (asked) => say(asked, () => rowsOf(asked)),
    guest: (asked, guest) => say(asked, () => rowsOf(asked, guest)),
    node: (asked, node) => say(asked, () => rowsOf(asked, undefined, node)),
  })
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
        scheduleLines(schedule).map(
          (line) =>
            `${site ? `${site}: ` : ''}${line
              .split(/(?<=\.) /)
              .map(plainText)
              .join(' ')}`,
        ),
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
      beside: `pending waiting install ${IMAGES} container`,
      ...each((asked, rows) => async () => {
        // As on the page: counting runs a program of the container as root.
        if (asked.reader?.caller.scope !== 'view' && !app.stop.state().pressed) {
          const rounds = app.sites.all.map((site) => site.guestUpdates?.readDue(Infinity))
          await Promise.race([Promise.all(rounds), sleep(app.clock, COUNT_MS)])
        }
        const some = rows().filter(
          (row) => !asked.says('image docker') || row.images?.found?.hasDocker,
        )
        const lines = some.map((row) => [waitingIn(row), ...rebootOf(row)].join(' '))
        if (lines.length < 2) return lines[0] ?? `I know of no such updates. ${ONLY_RUNNING}`
        const security = asked.says('security')
          ? ' Security updates are told apart only on nodes.'
          : ''
        return `${asLines('Waiting updates', lines, MOST)}\n\n${ONLY_RUNNING}${security}`
      }),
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
