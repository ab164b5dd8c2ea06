/** Tells people about runs and logins. No text of the environment goes into an alert. */

import { agentOf } from '../../base/agents.ts'
import { hours } from '../../base/clock.ts'
import { duration } from '../../base/format.ts'
import { paths } from '../../base/urls.ts'
import type { AlertMessage } from '../../incidents/alerts/types.ts'
import type { ClaudeQuestion, ClaudeRun, RunState } from './types.ts'

const FAILURES: Partial<Record<RunState, string>> = {
  login: 'needs a login',
  budget: 'has reached its budget',
  turns: 'has reached its turn limit',
  lost: 'was interrupted',
}

/** How a run has ended badly, for the incident of its job. */
export const failureOf = ({ state }: ClaudeRun): string => FAILURES[state] ?? 'has failed'

/** Questions of one run within an hour. Those that a person has allowed do not count. */
const MOST_ALERTS = 10

/** Jarvis answers forbidden questions itself, without an alert. */
const counts = ({ answer }: ClaudeQuestion) => !answer?.allowed && answer?.by !== 'Jarvis'

/** `link`: makes a URL of a path. */
export const createRunAlerts = (
  tell: (message: AlertMessage) => unknown,
  link: (path: string) => string,
) => {
  const about = (
    run: ClaudeRun,
    what: string,
    message: Pick<AlertMessage, 'topic' | 'severity' | 'text'>,
  ) =>
    void tell({
      ...message,
      subject: `${agentOf(run.options).name} in ${run.environment} ${what}`,
      url: link(paths.claudeRun(run.id)),
    })
  return {
    asks: (run: ClaudeRun) =>
      about(run, 'has a question', {
        topic: 'approval',
        severity: 'warn',
        text: `Run ${run.id} needs your answer.`,
      }),
    /** False for a question beyond the limit; one alert says so. `all`: the questions of the run. */
    admit(
      run: ClaudeRun,
      { request, askedAt }: ClaudeQuestion,
      all: readonly ClaudeQuestion[],
    ): boolean {
      const recent = all.filter((one) => one.askedAt > askedAt - hours(1) && counts(one))
      const earlier = recent.filter((one) => one.request !== request).length
      if (earlier === MOST_ALERTS)
        about(run, 'asks too many questions', {
          topic: 'approval',
          severity: 'warn',
          text: `For up to an hour after its last one, questions of run ${run.id} are only on its page.`,
        })
      return earlier < MOST_ALERTS
    },
    nearLimit: (run: ClaudeRun, text: string) =>
      about(run, 'is near its limit', { topic: 'warning', severity: 'warn', text }),
    /** A failure is told by the incident of its job. */
    ended(run: ClaudeRun) {
      if (run.state !== 'done' || run.options.inTerminal) return
      const text = `Run ${run.id} has cost $${run.usd.toFixed(2)} and is ready for review.`
      about(run, 'is done', { topic: 'approval', severity: 'info', text })
    },
    loginEnds: (environment: string, leftMs: number) =>
      void tell({
        topic: 'warning',
        severity: 'warn',
        subject: `The login of Claude Code in ${environment} ${leftMs > 0 ? `expires in ${duration(leftMs / 1000)}` : 'has expired'}`,
        text: 'Log in again, or its runs will fail.',
        url: link(paths.claudeLogin(environment)),
      }),
  }
}
