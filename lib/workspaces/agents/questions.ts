/**
 * Answers what Claude Code asks: forbidden commands are refused, a person decides about the rest. After
 * an hour without an answer, Claude is told to go on without it.
 */
import { type Clock, minutes, seconds } from '../../base/clock.ts'
import { AppError, messageOf } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import { DOTS } from '../../base/mask/mask.ts'
import { disarmed } from '../../base/sanitize.ts'
import type { CommandPolicy } from '../../safety/commands/command-policy.ts'
import { answerMessage, choicesOf, type PermissionAnswer } from './protocol.ts'
import type { ProcessRef, Runner } from './runner.ts'
import type { RunStore } from './store.ts'
import type { ClaudeQuestion } from './types.ts'

export const ANSWER_WITHIN_MS = minutes(60)
const RETRY_MS = seconds(15)

export type Questions = {
  /** Decides about a question that has just come, or waits for a person. */
  take(question: ClaudeQuestion, isMasked?: boolean): void
  /** After a restart: takes what is open, and repeats an answer that may not have arrived. */
  recover(): void
  /** A question has its answer in the store, and waits no longer. */
  settle(question: Pick<ClaudeQuestion, 'run' | 'request'>): void
  /** A run has ended, and needs no answers. */
  drop(run: number): void
  /** Throws `not-found`, `conflict` if it was answered already, and `invalid` for a wrong choice. */
  answer(
    question: Pick<ClaudeQuestion, 'run' | 'request'>,
    answer: PermissionAnswer,
    by: string,
  ): Promise<void>
  close(): void
}

type Options = {
  store: RunStore
  runner: Runner
  clock: Clock
  log: Log
  shell: Pick<CommandPolicy, 'judge'>
  refOf(run: number): ProcessRef
  /** The absolute path in which a run works. */
  folderOf(run: number): string | undefined
  /** A person has to decide, or it was answered. */
  onChange(question: ClaudeQuestion): void
}

export const createQuestions = (options: Options): Questions => {
  const { store, runner, clock, log, shell, refOf } = options
  const timers = new Map<string, () => void>()
  /** One message after the other, because long ones could mix in the pipe. */
  const sending = new Map<number, Promise<unknown>>()

  const send = (run: number, message: string): Promise<void> => {
    const sent = (sending.get(run) ?? Promise.resolve()).then(() =>
      runner.send(refOf(run), message),
    )
    const settled = sent
      .catch(() => {})
      .then(() => {
        if (sending.get(run) === settled) sending.delete(run)
      })
    sending.set(run, settled)
    return sent
  }

  const answer: Questions['answer'] = async ({ run, request }, given, by) => {
    const question = store.question(run, request)
    if (!question) throw new AppError('not-found', 'Claude has not asked this.')
    if (!store.answer(question, given, by, clock.now())) throw alreadyAnswered(store, question)
    try {
      await send(run, answerMessage(request, given))
    } catch (error) {
      if (!store.find(run)?.endedAt) store.reopenQuestion(question)
      throw error
    }
    settle(question)
  }

  const settle: Questions['settle'] = ({ run, request }) => {
    const key = keyOf({ run, request })
    timers.get(key)?.()
    timers.delete(key)
    const isWaiting = store.openQuestions().some((open) => open.run === run)
    if (!isWaiting && store.find(run)?.state === 'waiting') store.change(run, { state: 'working' })
    const question = store.question(run, request)
    if (question) options.onChange(question)
  }

  const answerAlone = (question: ClaudeQuestion, given: PermissionAnswer, by: string) =>
    void answer(question, given, by).catch((error) => {
      const { run } = question
      log.warn('claude: a question was not answered', { run, reason: messageOf(error) })
      if (store.question(run, question.request)?.answer) return
      timers.set(
        keyOf(question),
        clock.after(RETRY_MS, () => answerAlone(question, given, by)),
      )
    })

  const waitForPerson = (question: ClaudeQuestion) => {
    const left = Math.max(0, question.askedAt + ANSWER_WITHIN_MS - clock.now())
    const giveUp = () => answerAlone(question, NOBODY, 'nobody')
    timers.get(keyOf(question))?.()
    timers.set(keyOf(question), clock.after(left, giveUp))
    options.onChange(question)
  }

  const findConsent = (question: ClaudeQuestion): string | undefined => {
    const earlier = store
      .questions(question.run)
      .filter((one) => one.isForRun && one.answer?.allowed)
    const folder = earlier.length > 0 ? options.folderOf(question.run) : undefined
    return earlier.find((one) => scopeOf(one, folder) === scopeOf(question, folder))?.answer?.by
  }

  const take = (question: ClaudeQuestion, isMasked = true) => {
    const decision = decideAlone(question, shell, isMasked)
    const person = findConsent(question)
    if (decision) answerAlone(question, decision, 'Jarvis')
    else if (person) answerAlone(question, allow(question), `${person}, for this run`)
    else waitForPerson(question)
  }

  return {
    take,
    settle,
    recover() {
      for (const question of store.openQuestions()) take(question)
      for (const { run, request, reply } of store.lastAnswers())
        send(run, answerMessage(request, reply)).catch((error) =>
          log.warn('claude: an answer was not repeated', { run, reason: messageOf(error) }),
        )
    },
    drop(run) {
      for (const question of store.questions(run).filter((q) => !q.answer)) {
        store.answer(question, ENDED, 'nobody', clock.now())
        settle(question)
      }
    },
    answer,
    close() {
      for (const cancel of timers.values()) cancel()
      timers.clear()
    },
  }
}

const keyOf = ({ run, request }: Pick<ClaudeQuestion, 'run' | 'request'>) => `${run} ${request}`

const EDITS = ['Edit', 'MultiEdit', 'Write']

/** What "Allow for this run" covers. A hidden file such as .git/config could turn an edit into a command. */
const scopeOf = ({ tool, input }: ClaudeQuestion, folder: string | undefined): string => {
  if (tool === 'Bash') return `Bash ${input.command}`
  if (!EDITS.includes(tool)) return `${tool} ${JSON.stringify(input)}`
  const path = String(input.file_path)
  const isInside =
    folder && path.startsWith(`${folder}/`) && !path.slice(folder.length).includes('/.')
  return isInside ? 'edits in the folder' : `edit ${path}`
}

/** Only the masked input is stored, so allowing it would write the mask in place of the secret. */
const HOLDS_SECRET: PermissionAnswer = {
  behavior: 'deny',
  message:
    'This contains a secret, so nobody can review it. Refer to a variable or a file instead.',
}
const ENDED: PermissionAnswer = { behavior: 'deny', message: 'The run has ended.' }

const UNREADABLE: PermissionAnswer = {
  behavior: 'deny',
  message: 'Nobody could read this command. Write its control and invisible characters as escapes.',
}

const NOBODY: PermissionAnswer = {
  behavior: 'deny',
  message:
    'Nobody answered within an hour. Go on without it, or say what is left to do and end your work.',
}

/** Undefined if a person has to decide. */
export const decideAlone = (
  { tool, input }: Pick<ClaudeQuestion, 'tool' | 'input'>,
  shell: Pick<CommandPolicy, 'judge'>,
  isMasked = true,
): PermissionAnswer | undefined => {
  if (isMasked && JSON.stringify(input).includes(DOTS)) return HOLDS_SECRET
  if (tool !== 'Bash' || typeof input.command !== 'string') return undefined
  if (disarmed(input.command) !== input.command) return UNREADABLE
  const { tier, reason } = shell.judge(input.command, 'guest')
  if (tier !== 'BLACK') return undefined
  return { behavior: 'deny', message: `This is forbidden for everybody: ${reason}.` }
}

/** Allows exactly what was asked. */
export const allow = ({ input }: Pick<ClaudeQuestion, 'input'>): PermissionAnswer => ({
  behavior: 'allow',
  updatedInput: input,
})

export const refuse = (by: string, reason = ''): PermissionAnswer => ({
  behavior: 'deny',
  message: reason || `${by} does not want this. Find another way, or say what you need.`,
})

/**
 * The answer to AskUserQuestion: by the position of each question, the label that was chosen or a text.
 * Throws `invalid` if one is missing.
 */
export const choose = (
  { input }: Pick<ClaudeQuestion, 'input'>,
  chosen: readonly (string | undefined)[],
): PermissionAnswer => {
  const answers: Record<string, string> = {}
  for (const [index, { question }] of choicesOf(input).entries()) {
    const text = chosen[index]?.trim()
    if (!text) throw new AppError('invalid', `Choose an answer to "${question}"`)
    answers[question] = text
  }
  return { behavior: 'allow', updatedInput: { ...input, answers } }
}

const alreadyAnswered = (store: RunStore, { run, request }: ClaudeQuestion) => {
  const by = store.question(run, request)?.answer?.by
  return new AppError('conflict', `${by || 'Somebody'} has answered this already.`)
}
