/** What an answer of a model has looked up and changed, from its recorded tool calls alone. */
import { harmless } from '../../base/sanitize.ts'
import type { Safety } from '../../safety/safety.ts'
import { toolNamed } from '../../tools/registry.ts'
import type { ChatStep, Turn } from './store.ts'

/** Each call as its tool and target: `guest_status 303`. */
export type TurnEvidence = {
  lookedUp: string[]
  changed: string[]
  /** Actions that failed or were interrupted, and so may have changed something. */
  unconfirmed: string[]
  running: string[]
  awaitingApproval: string[]
  /** All of it as one line for people. */
  text: string
}
type Group = Exclude<keyof TurnEvidence, 'text'>

type Approvals = Pick<Safety['approvals'], 'current'>

/** Undefined while the model works, for answers by rules, and for history that a client has sent. */
export const evidenceOf = (
  approvals: Approvals,
  { state, model }: Turn,
  steps: ChatStep[],
): TurnEvidence | undefined => {
  if (model === 'rules' || state === 'queued' || state === 'running') return undefined
  if (model === undefined && state === 'done') return undefined
  const calls = steps.filter(({ kind }) => kind === 'call')
  const groups = calls.map((call) => groupOf(approvals, call))
  const labels = (group: Group) => [
    ...new Set(calls.filter((_, i) => groups[i] === group).map(labelOf)),
  ]
  const lists = {
    lookedUp: labels('lookedUp'),
    changed: labels('changed'),
    unconfirmed: labels('unconfirmed'),
    running: labels('running'),
    awaitingApproval: labels('awaitingApproval'),
  }
  return { ...lists, text: textOf(lists) }
}

/** These tell nothing new about the cluster. */
const ABOUT_JARVIS = new Set(['find_tools', 'memory_search', 'remember', 'forget'])

/** Whether a tool has shown the model anything that its answer can rest on. */
export const hasEvidence = (steps: ChatStep[]): boolean =>
  steps.some(({ tool, state }) => tool && state === 'done' && !ABOUT_JARVIS.has(tool))

/** Undefined if the call has neither read nor changed anything. */
const groupOf = (
  approvals: Approvals,
  { tool = '', state, action, approval }: ChatStep,
): Group | undefined => {
  if (state === 'pending' || state === 'refused' || tool === 'find_tools') return undefined
  const known = toolNamed(tool)
  if (known?.kind === 'read') return state === 'done' ? 'lookedUp' : undefined
  // A command that only reads, such as `df -h`, runs without an action.
  const mayOnlyRead = known?.kind === 'action' && known.mayOnlyRead
  if (state === 'done') return mayOnlyRead && action === undefined ? 'lookedUp' : 'changed'
  if (state === 'failed') return 'unconfirmed'
  const isOpen = approval !== undefined && approvals.current(approval)?.state === 'open'
  return isOpen ? 'awaitingApproval' : 'running'
}

const MAX_TARGET = 40

const labelOf = ({ tool, args = '' }: ChatStep): string =>
  `${tool} ${harmless(targetOf(args), MAX_TARGET)}`.trim()

/** The plain values among the arguments, in the order in which the model named them. */
export const targetOf = (args: string): string => {
  try {
    const values: unknown[] = Object.values(JSON.parse(args || '{}') ?? {})
    return values.filter((v) => typeof v === 'string' || typeof v === 'number').join(' ')
  } catch {
    return ''
  }
}

const textOf = (lists: Record<Group, string[]>): string => {
  const { lookedUp, changed, unconfirmed, running, awaitingApproval } = lists
  const isUncertain = unconfirmed.length + running.length > 0
  return [
    ['Looked up', lookedUp.join(', ') || 'nothing'],
    ['Changed', changed.join(', ') || (isUncertain ? 'nothing confirmed' : 'nothing')],
    ['Failed or interrupted', unconfirmed.join(', ')],
    ['Still running', running.join(', ')],
    ['Waiting for approval', awaitingApproval.join(', ')],
  ]
    .filter(([, calls]) => calls)
    .map(([heading, calls]) => `${heading}: ${calls}.`)
    .join(' ')
}
