/** An admin edits a file by hand, through the same tools and card as a model. */

import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { isNodeRef, parseKey } from '../../lib/base/keys.ts'
import { isServiceOutage } from '../../lib/base/sentences/problem.ts'
import { keyIn } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { quoteError, readServiceError } from '../../lib/incidents/service-log.ts'
import { isLog } from '../../lib/jobs/trials/edits/access.ts'
import { readNewError } from '../../lib/jobs/trials/new-error.ts'
import type { Approval } from '../../lib/safety/approvals.ts'
import { type Excerpt, type FileEditor, fileEditorPage } from '../../views/incidents/file-editor.ts'
import { actionOutcomes, answerAction, patienceFor } from '../cluster/actions.ts'
import { machineArgs, machineIn } from '../cluster/machines.ts'
import * as schemas from '../cluster/schemas.ts'
import type { AppContext } from '../context.ts'
import { maybe, whole } from '../http/fields.ts'
import { callerIn, isPerson } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'
import { formOf } from '../http/respond.ts'
import { pageTypes, type Route, route } from '../http/route.ts'

const MOST_LINES = 300_000

/** A GET must not make a request for an approval. */
const readUnasked = async <Data>(c: Ctx, { tools }: AppContext, args: object): Promise<Data> => {
  const request = { tool: 'guest_file_read', args, caller: callerIn(c) }
  if ((await tools.dryRun(request)).verdict.verdict === 'ask')
    throw new AppError('conflict', 'Jarvis has not tied this file to a service.', {
      next: 'Add it to the watched files of the guest.',
    })
  const { data, error } = await tools.call(request)
  if (error) throw error
  return data as Data
}

const readExcerpt = async (
  c: Ctx,
  app: AppContext,
  ref: string,
  { path, from, kept }: Pick<Excerpt, 'path' | 'from' | 'kept'>,
): Promise<Excerpt> => {
  if (isLog(path)) throw new AppError('invalid', 'A log cannot be edited here.')
  const args = { ...machineArgs(ref), path, from, kept }
  const { lines, next } = await readUnasked<{ lines: string[]; next: number | null }>(c, app, args)
  const passage = lines.join('\n')
  return { path, from, kept, next, passage, replacement: passage }
}

/** Lists what the failing services of a guest have logged, and what they logged with the last change that did not help. */
const listErrors = ({ incidents, sites, jobs }: AppContext, target: string): string[] => {
  const outages = incidents.problemsOf(target).filter(isServiceOutage)
  const errors = outages.flatMap((one) => quoteError(readServiceError(sites, one), one) || [])
  const [last] = jobs.list({ kind: 'change-revert', target, limit: 1 })
  if (last && outages.some(({ since }) => since <= last.startedAt))
    errors.push(
      ...readNewError(jobs, last.id).map((line) => `With the last attempt, it logged: "${line}"`),
    )
  return errors
}

const buildEditor = async (
  c: Ctx,
  app: AppContext,
  ref: string,
  service: string | undefined,
): Promise<FileEditor> => {
  const machine = machineIn(app.cluster.snapshot(), ref)
  // The typed text must come back also while the guest does not answer.
  const { files } = await readUnasked<{ files: string[] }>(c, app, machineArgs(ref)).catch(() => ({
    files: [],
  }))
  return {
    ref: machine.ref,
    name: machine.name,
    now: app.clock.now(),
    errors: listErrors(app, keyIn(machine.site, machine.key)),
    service,
    files: files.filter((path) => !isLog(path)),
  }
}

const isOwnEdit = (c: Ctx, edit: Approval, ref: string, path: string): boolean =>
  isPerson(c) &&
  edit.tool === 'guest_file_edit' &&
  edit.askedKind === 'person' &&
  edit.askedBy === callerIn(c).name &&
  parseKey(edit.target).ref === ref &&
  edit.args.path === path

const PARAMS = { vmid: 'The number of the guest.', node: 'The name of the node.' }
type Param = keyof typeof PARAMS

const locateEditor = (param: Param) => ({
  path: paths.fileEditor(`:${param}`),
  scope: 'admin' as const,
  params: { [param]: PARAMS[param] },
})

const placeFields = () => ({
  from: whole(1, MOST_LINES).optional().meta({ description: 'The first line.' }),
  kept: whole(1, 2 ** 31)
    .optional()
    .meta({ description: 'The job of a revert, to edit the version that it has replaced.' }),
  service: maybe(200).meta({ description: 'The failing unit or container.' }),
})

const showFileEditor = (param: Param): Route =>
  route(
    {
      ...locateEditor(param),
      method: 'get',
      summary: 'The configuration files of a guest or node, and the masked text of one of them.',
      query: () =>
        z.object({
          path: maybe(200),
          ...placeFields(),
          draft: whole(1, 2 ** 31)
            .optional()
            .meta({ description: 'Your cancelled request, whose text the form gets back.' }),
        }),
      response: () => z.object({ files: z.array(z.string()), passage: z.string().nullable() }),
      types: pageTypes,
    },
    async ({ c, params, query: { path, from = 1, service, kept, draft }, send }, app) => {
      const ref = params[param]!
      const editor = await buildEditor(c, app, ref, service)
      if (path) editor.excerpt = await readExcerpt(c, app, ref, { path, from, kept })
      const edit = app.safety.approvals.find(draft ?? 0)
      if (editor.excerpt && edit && isOwnEdit(c, edit, editor.ref, editor.excerpt.path)) {
        editor.excerpt.passage = String(edit.args.passage)
        editor.excerpt.replacement = String(edit.args.replacement)
      }
      return send({
        html: () => fileEditorPage(editor),
        text: () => editor.excerpt?.passage ?? editor.files.join('\n'),
        json: () => ({ files: [...editor.files], passage: editor.excerpt?.passage ?? null }),
      })
    },
  )

const editFile = (param: Param): Route =>
  route(
    {
      ...locateEditor(param),
      method: 'post',
      summary: 'Requests that a passage of a file is replaced.',
      body: () =>
        z.strictObject({
          path: z.string(),
          passage: z.string(),
          replacement: z.string(),
          ...placeFields(),
        }),
      response: schemas.actionDone,
      outcomes: actionOutcomes,
    },
    async ({ c, caller, params, body: { from: _, ...edit } }, app) => {
      const ref = params[param]!
      const args = { ...machineArgs(ref), ...edit }
      const result = await app.tools.call({
        tool: 'guest_file_edit',
        args,
        caller,
        waitMs: patienceFor(c),
      })
      // Without JavaScript, nothing has cancelled the question from which the person went back to the editor.
      if (result.approval && formOf(c) === 'html')
        for (const older of app.safety.approvals.waiting())
          if (older.id !== result.approval.id && isOwnEdit(c, older, ref, edit.path))
            app.tools.deny(older.id, caller)
      return answerAction(c, result, () => '', isNodeRef(ref) ? paths.node(ref) : paths.guest(ref))
    },
  )

export const fileEditorRoutes: readonly Route[] = [
  showFileEditor('vmid'),
  editFile('vmid'),
  showFileEditor('node'),
  editFile('node'),
]
