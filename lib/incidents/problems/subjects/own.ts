/** Jarvis itself. */
import { days } from '../../../base/clock.ts'
import { count } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import { paths } from '../../../base/urls.ts'
import { FACT, failure, subject } from '../define.ts'
import { clusterFactRule } from '../fact-rules.ts'
import type { Reasoned } from '../manual.ts'
import type { Finding, OwnFailure, ProblemRule } from '../types.ts'
import { reasonLine } from '../words.ts'
import { DOCTOR, JARVIS_HOST } from './access.ts'

type Words = Pick<Finding, 'says' | 'nextStep' | 'button'> & { isCritical?: true }

const WORDS: Record<OwnFailure['part'], Words> = {
  disk: {
    says: 'cannot save anything',
    nextStep: 'Make room on the disk with its data folder. If there is room, run jarvis doctor.',
    isCritical: true,
  },
  configuration: {
    says: 'runs with its last valid configuration',
    nextStep: 'Run jarvis doctor for the details, correct the file, and restart Jarvis.',
  },
  audit: {
    says: 'found a changed entry in the audit log',
    nextStep: 'Compare the audit log with a backup.',
    isCritical: true,
  },
  memory: { says: 'is running out of memory', nextStep: 'Give it more memory, or restart it.' },
  mail: { says: 'cannot send alerts', nextStep: 'Send a test message in Settings, Alerts.' },
  model: {
    says: 'cannot reach a language model',
    nextStep: 'Check the address and the key of the model.',
  },
  rule: { says: 'cannot check everything', nextStep: 'This is a bug in Jarvis. Please report it.' },
  backup: {
    says: 'cannot write its nightly backup',
    nextStep: 'Make room, or correct backups.folder in jarvis.yaml. It is tried every hour.',
  },
  heartbeat: {
    says: 'cannot send its heartbeat',
    nextStep: 'Check the monitor, and heartbeat-url in Settings, Server, Secrets.',
  },
  copy: {
    says: 'cannot delete its temporary copy of a guest',
    nextStep: 'Remove the cause, or delete that guest in Proxmox. It is tried every two minutes.',
  },
  updates: {
    says: 'cannot go on with its schedule of updates',
    nextStep: 'Remove the cause. It is tried every minute.',
  },
  breaker: {
    says: 'has stopped its repairs and schedules',
    nextStep: 'Nothing runs by itself until you reset the circuit breaker.',
    button: {
      text: 'Reset the circuit breaker',
      path: paths.machinesAction('mend'),
      needsPerson: true,
    },
    isCritical: true,
  },
  'update-schedule': {
    says: 'has paused its schedule of updates',
    nextStep: 'Approve the schedule again.',
    button: { text: 'Open the schedule', path: paths.updates(), isPage: true },
  },
  'test-schedule': {
    says: 'has paused its restore tests',
    nextStep: 'Approve their schedule again.',
    button: { text: 'Open the schedule', path: paths.backups(), isPage: true },
  },
}

const failing: ProblemRule = {
  reads: 'poll',
  find: ({ own }) =>
    own.map(({ part, text }) => {
      const { says, nextStep, button, isCritical } = WORDS[part]
      return {
        object: 'jarvis',
        name: 'Jarvis',
        says,
        severity: isCritical ? 'crit' : 'warn',
        evidence: [reasonLine(harmless(text))],
        nextStep,
        button,
        detail: part,
      }
    }),
  sees: () => true,
}

/** The dashboard reads with another token, so nothing else would show this before a repair is needed. */
const tokenRejected = clusterFactRule('rejectsOperateToken', (isRejected) =>
  isRejected
    ? [
        {
          object: 'cluster',
          name: 'Jarvis',
          says: 'cannot repair anything, because Proxmox rejects its operate token',
          severity: 'crit',
          evidence: [],
          nextStep: 'The token has expired or was deleted. Connect the cluster again.',
          button: { text: 'Connect again', path: paths.sites(), isPage: true },
        },
      ]
    : [],
)

const WARN_DAYS = 14
const CRIT_DAYS = 3

/** The set-up makes all tokens together, so one problem names them all. */
const tokenExpiring = clusterFactRule('tokenExpiries', (all, { now }) => {
  const due = all.filter(({ expiresAt }) => expiresAt - now < days(WARN_DAYS))
  if (!due[0]) return []
  const left = Math.floor((due[0].expiresAt - now) / days(1))
  const soon = left === 0 ? 'expires within a day' : `expires in ${count(left, 'day')}`
  return [
    {
      object: 'cluster',
      name: 'Jarvis',
      says: `has a Proxmox API token that ${left < 0 ? 'has expired' : soon}`,
      severity: left < CRIT_DAYS ? 'crit' : 'warn',
      evidence: due.map(({ id }) => ({ label: 'Token', value: harmless(id) })),
      nextStep:
        'Connect the cluster again to get new tokens, or extend them in Proxmox under Datacenter > Permissions > API Tokens.',
      button: { text: 'Connect again', path: paths.sites(), isPage: true },
    },
  ]
})

const renewTokens: Reasoned = () => ({
  why: 'Jarvis cannot give itself access.',
  commands: [['Replace its tokens', 'jarvis setup --reconnect']],
  on: JARVIS_HOST,
  tab: 'dc/apitokens',
})

const examine: Reasoned = () => ({
  why: 'Jarvis does not change its own machine, settings or secrets.',
  commands: [DOCTOR],
  on: JARVIS_HOST,
  tab: undefined,
})

export const ownProblems = subject({
  'jarvis.failing': failure('Jarvis health problem', failing, FACT, { manual: examine }),
  'cluster.token-expiring': failure('API token expires', tokenExpiring, FACT, {
    manual: renewTokens,
  }),
  'cluster.token-rejected': failure('Operate token rejected', tokenRejected, FACT, {
    manual: examine,
  }),
})
