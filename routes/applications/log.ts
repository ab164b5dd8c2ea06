/** The live log of an application. Browsers ask for what is new every two seconds, and curl can follow it. */
import * as z from 'zod'
import { seconds, sleep } from '../../lib/base/clock.ts'
import { messageOf } from '../../lib/base/errors.ts'
import { isKeyOf, parseKey } from '../../lib/base/keys.ts'
import { keyIn } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { LogAnswer } from '../../lib/cluster/applications/logs/logs.ts'
import { LEVELS, type LogFilter } from '../../lib/cluster/applications/logs/types.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import { auditEntry } from '../../lib/tools/action-store.ts'
import { requireNotRefused } from '../../lib/tools/preconditions.ts'
import { listNotes, logJson, logLines, logPage, logText } from '../../views/applications/log.ts'
import type { AppContext } from '../context.ts'
import { formIn } from '../http/page-formats.ts'
import { sendHtml } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { APP_PARAMS, findApplication, NO_SUCH_APP } from './find.ts'

const FOLLOW_MS = seconds(2)
/** Only a write shows that a connection is dead. */
const QUIET_MS = seconds(30)

/** Returns the calls of the tools that read the same logs. */
const listEquivalentCalls = ({ site, machine, services }: JudgedApplication) => {
  if (!machine) return []
  const { ref } = parseKey(machine)
  const place = isKeyOf('node', machine) ? { node: ref } : { vmid: Number(ref) }
  const args = site ? { ...place, cluster: site } : place
  const container = services.find(({ kind }) => kind === 'container')?.name
  return [
    ...(services.some(({ kind }) => kind === 'unit') ? [{ tool: 'guest_log', args }] : []),
    ...(container ? [{ tool: 'guest_docker_logs', args: { ...args, container } }] : []),
  ]
}

/** The policy for the log tools decides each request. The audit log gets an entry when somebody begins to watch. */
const readAs = async (app: AppContext, caller: Caller, id: string, filter: LogFilter) => {
  const application = findApplication(app, id)
  const target = application.machine && keyIn(application.site, application.machine)
  const entry = auditEntry({ tool: 'application_log', args: { application: id } }, caller)
  for (const call of listEquivalentCalls(application)) {
    const { verdict } = await app.tools.dryRun({ ...call, caller })
    if (verdict.verdict !== 'refuse') continue
    const { tier, rule, reason } = verdict
    app.auditLog.write({
      ...entry,
      target,
      verdict: 'refuse',
      tier,
      rule,
      outcome: 'refused',
      reason,
    })
    requireNotRefused(verdict)
  }
  const viewer = `${caller.kind} ${caller.name} ${caller.from}`
  if (app.appLogs.join(application, viewer))
    app.auditLog.write({ ...entry, target, verdict: 'run', tier: 'GREEN', outcome: 'done' })
  return { application, answer: await app.appLogs.read(application, filter) }
}

/** Yields text until the caller loses his access, or Jarvis stops. */
async function* followLog(
  app: AppContext,
  caller: Caller,
  id: string,
  filter: LogFilter,
  first: LogAnswer,
  signal: AbortSignal,
) {
  const { clock, config } = app
  let answer = first
  let told: string[] = []
  let wroteAt = Number.NEGATIVE_INFINITY
  try {
    while (app.auth.holds(caller)) {
      const notes = listNotes(answer)
      const news = notes.filter((note) => !told.includes(note)).map((note) => `# ${note}\n`)
      const text = logText(answer.entries, config.timeZone) + news.join('')
      told = notes
      if (text !== '' || clock.monotonic() - wroteAt >= QUIET_MS) {
        yield text || '# quiet\n'
        wroteAt = clock.monotonic()
      }
      await sleep(clock, FOLLOW_MS, signal)
      if (app.auth.holds(caller))
        answer = (await readAs(app, caller, id, { ...filter, after: answer.next })).answer
    }
    yield '# logout\n'
  } catch (thrown) {
    if (!signal.aborted) yield `# ${messageOf(thrown)}\n`
  }
}

/** The stream asks for the next text only when the client has taken the last one. */
const toStream = (
  texts: AsyncGenerator<string>,
  onCancel: () => void,
): ReadableStream<Uint8Array> =>
  new ReadableStream(
    {
      async pull(controller) {
        const { value, done } = await texts.next()
        if (done) controller.close()
        else controller.enqueue(Buffer.from(value))
      },
      cancel: onCancel,
    },
    { highWaterMark: 0 },
  )

const flag = (description: string) => z.literal('1').optional().meta({ description })

export const showLog = route(
  {
    method: 'get',
    path: paths.appLog(':id'),
    // Logs of applications can hold passwords that no mask knows.
    scope: 'operate',
    summary:
      'The newest log lines of all parts of an application, masked and in the order of time.',
    params: APP_PARAMS,
    query: () =>
      z.object({
        q: z.string().max(200).optional().meta({ description: 'Only lines with this text.' }),
        errors: flag('Only errors.'),
        after: z
          .string()
          .max(40)
          .optional()
          .meta({ description: 'The `next` of an earlier answer: only what is new since.' }),
        follow: flag('Sends text without end, for curl -N.'),
        part: z
          .literal('lines')
          .optional()
          .meta({ description: 'Browsers only: without the page around the lines.' }),
      }),
    response: () =>
      z.strictObject({
        lines: z.array(
          z.strictObject({
            at: z.string(),
            part: z.string().nullable().meta({ description: 'Its unit or container.' }),
            level: z.enum(LEVELS),
            text: z.string(),
            leftOut: z.number().nullable().meta({
              description: 'This entry stands for at least so many lines that were left out.',
            }),
          }),
        ),
        next: z.string(),
        continues: z.boolean().meta({
          description: 'False if the log begins anew, as after a minute without a request.',
        }),
        notes: z.array(z.string()).meta({ description: 'Why the log of a part is missing.' }),
      }),
    types: pageTypes,
    outcomes: {
      ...NO_SUCH_APP,
      409: 'Its machine is off or cannot be reached, or it has no unit or container.',
      429: 'Too many logs are open.',
    },
  },
  async ({ c, caller, params: { id }, query, send }, app) => {
    const filter = { search: query.q?.trim(), errorsOnly: query.errors === '1', after: query.after }
    const { application, answer } = await readAs(app, caller, id, filter)
    const { timeZone } = app.config
    const view = { application, filter, answer, timeZone, now: app.clock.now() }
    if (query.part) return sendHtml(c, logLines(view))
    if (query.follow) {
      const left = new AbortController()
      const signal = AbortSignal.any([left.signal, app.appLogs.closing])
      const texts = followLog(app, caller, id, filter, answer, signal)
      return c.body(
        toStream(texts, () => left.abort()),
        200,
        {
          'Content-Type': 'text/plain; charset=utf-8',
          'Cache-Control': 'no-store, no-transform',
          'X-Accel-Buffering': 'no',
        },
      )
    }
    if (answer.failure && formIn(c) !== 'html') throw answer.failure
    return send({
      html: () => logPage(view),
      text: () =>
        logText(answer.entries, timeZone) +
        listNotes(answer)
          .map((note) => `# ${note}\n`)
          .join(''),
      json: () => logJson(answer),
    })
  },
)
