/**
 * Makes the questions of Claude Code approvals, so that alerts, the badge and the list of approvals have
 * them. Whichever place answers first counts; the others learn it.
 */
import { messageOf } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import type { Log } from '../../base/log.ts'
import { harmless } from '../../base/sanitize.ts'
import type { Approval, Approvals } from '../../safety/approvals.ts'
import type { Claude } from '../../workspaces/agents/claude.ts'
import { refuse } from '../../workspaces/agents/questions.ts'
import type { ClaudeQuestion } from '../../workspaces/agents/types.ts'
import type { ToolExecutor } from '../types.ts'

type Options = {
  claude: Claude
  tools: Pick<ToolExecutor, 'call'>
  approvals: Pick<Approvals, 'waiting' | 'find' | 'withdraw'>
  bus: Pick<Bus<Events>, 'on' | 'emit'>
  log: Log
}

const TOOL = 'claude_answer'

/** Returns a function that ends it. */
export const connectQuestions = ({ claude, tools, approvals, bus, log }: Options): (() => void) => {
  const ask = async (asked: ClaudeQuestion) => {
    const { run, request, why } = asked
    const { environment } = claude.run(run)
    const { state } = await tools.call({
      tool: TOOL,
      args: { run, question: request, answer: 'allow' },
      caller: {
        kind: 'machine',
        name: `Claude Code in ${harmless(environment, 60)}`,
        scope: 'operate',
        from: '',
      },
      context: `claude/${run}`,
      reason: why,
    })
    // At the lowest levels machines get no approvals; the page of the run still has the question.
    if (state !== 'needs-approval') claude.announce(asked)
    // Somebody may have answered meanwhile.
    const now = claude.questions(run).find((question) => question.request === request)
    if (now?.answer) withdraw(now)
  }

  const withdraw = ({ run, request, answer }: ClaudeQuestion) => {
    const isSame = ({ tool, args }: Approval) =>
      tool === TOOL && args.run === run && args.question === request
    for (const { id, tool, label } of approvals.waiting().filter(isSame)) {
      const by = answer?.by ?? ''
      if (
        approvals.withdraw(id, `${by} has ${answer?.allowed ? 'allowed' : 'refused'} it in the run`)
      )
        bus.emit('approval.ended', { id, tool, label, state: 'answered', by })
    }
  }

  const stopAsking = claude.onQuestion((question) => {
    if (question.answer) return withdraw(question)
    if (!claude.admitAlert(question)) return
    // A choice has no yes or no.
    if (question.tool === 'AskUserQuestion') claude.announce(question)
    else
      ask(question).catch((error) =>
        log.error('claude: a question is no approval', { reason: messageOf(error) }),
      )
  })
  const stopListening = bus.on('approval.ended', ({ id, tool, state, by }) => {
    if (tool !== TOOL || state !== 'denied') return
    const { run, question } = approvals.find(id)!.args
    claude
      .answer({ run: Number(run), request: String(question) }, refuse(by), by)
      .catch((error) => log.warn('claude: a refusal was not sent', { reason: messageOf(error) }))
  })
  return () => {
    stopAsking()
    stopListening()
  }
}
