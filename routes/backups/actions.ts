/** The forms of the pages of backups. Each calls one tool. */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { type BackupAction, backupActions, paths } from '../../lib/base/urls.ts'
import { actionOutcomes, answerAction, guestArgs, patienceFor } from '../cluster/actions.ts'
import { actionDone } from '../cluster/schemas.ts'
import { maybe, maybeWhole, text, whole } from '../http/fields.ts'
import { type Route, route } from '../http/route.ts'
import { params } from './backups.ts'

const filled = (fields: Record<string, unknown>): Record<string, unknown> =>
  Object.fromEntries(
    Object.entries(fields).filter(([, value]) => value !== undefined && value !== ''),
  )

/** A list comes as ticks, or as one text with separators. */
const listIn = (ticked: string[], typed: unknown, between: RegExp): string[] | undefined => {
  const words = [...ticked, ...String(typed ?? '').split(between)]
    .map((word) => word.trim())
    .filter(Boolean)
  return words.length > 0 ? words : undefined
}

const repeated = () =>
  z
    .union([text(100), z.array(text(100)).max(1000)])
    .optional()
    .meta({ description: 'Repeated in a form' })

const tickedIn = ({
  vmid,
  skipCheck,
}: Record<string, unknown>): Record<'vmid' | 'skipCheck', string[]> => ({
  vmid: [vmid].flat().filter((one) => typeof one === 'string'),
  skipCheck: [skipCheck].flat().filter((one) => typeof one === 'string'),
})

/** One form has the buttons of three tools. Only the test uses `skip`. */
const chosen = () => ({
  backup: maybe(300),
  storage: maybe(100),
  skip: maybe(2000),
  skipCheck: repeated(),
})
const kept = () => maybeWhole(1, 1000)

const FORMS: Record<BackupAction, [tool: string, summary: string, fields: () => z.ZodRawShape]> = {
  test: ['backup_test', 'Starts a restore test.', chosen],
  find: ['backup_find_working', 'Starts the search for the newest backup that works.', () => ({})],
  restore: ['guest_restore', 'Restores a backup as a new guest.', chosen],
  'restore-over': ['guest_restore_over', 'Asks to restore a backup over its guest.', chosen],
  'add-to-job': [
    'backup_job_add',
    'Asks to add the guest to a backup job.',
    () => ({ job: maybe(100) }),
  ],
  prune: [
    'backup_prune',
    'Asks to delete old backups; the approval lists them.',
    () => ({
      storage: maybe(100),
      node: maybe(100),
      last: kept(),
      daily: kept(),
      weekly: kept(),
      monthly: kept(),
    }),
  ],
}

const acting = {
  method: 'post',
  scope: 'operate',
  response: actionDone,
  outcomes: actionOutcomes,
} as const

const onGuest = (action: BackupAction): Route => {
  const [tool, summary, fields] = FORMS[action]
  return route(
    {
      ...acting,
      ...{ path: paths.backupAction(':vmid', action), summary, params },
      body: () => z.strictObject(fields()),
    },
    async ({ c, caller, params: { vmid }, body }, { tools }) => {
      const skip =
        action === 'test' ? listIn(tickedIn(body).skipCheck, body.skip, /[,;]/) : undefined
      const given = filled({ ...body, skip, skipCheck: undefined })
      const { storage, node, ...keep } = given
      const args = {
        ...guestArgs(vmid),
        ...(action === 'prune' ? { storage, node, keep } : given),
      }
      const result = await tools.call({ tool, args, caller, waitMs: patienceFor(c) })
      const job = result.data?.job
      return answerAction(
        c,
        result,
        () => '',
        job ? paths.job(Number(job)) : paths.guestBackups(vmid),
      )
    },
  )
}

export const onGuests: readonly Route[] = backupActions.map(onGuest)

export const schedule = route(
  {
    ...acting,
    path: paths.backupSchedule(),
    summary: 'Asks to change the schedule of restore tests.',
    body: () =>
      z.strictObject({
        everyDays: whole(0, 365),
        hour: maybeWhole(0, 23),
        vmids: maybe(10_000),
        storage: maybe(100),
        skip: maybe(2000),
        vmid: repeated(),
        skipCheck: repeated(),
        cluster: maybe(30),
      }),
  },
  async ({ c, caller, body }, { tools }) => {
    const { everyDays, hour, storage, cluster } = body
    const ticked = tickedIn(body)
    const skip = listIn(ticked.skipCheck, body.skip, /[,;]/)
    const vmids = listIn(ticked.vmid, body.vmids, /[\s,;]+/)
    if (vmids?.some((word) => !/^[1-9]\d{2,8}$/.test(word)))
      throw new AppError('invalid', 'Guests are numbers from 100 on, such as 100, 302.')
    const args = filled({ everyDays, hour, storage, cluster, skip, vmids: vmids?.map(Number) })
    const result = await tools.call({
      tool: 'backup_test_schedule',
      args,
      caller,
      waitMs: patienceFor(c),
    })
    return answerAction(c, result, () => '', paths.backups())
  },
)
