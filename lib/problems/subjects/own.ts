/** Jarvis itself. */
import { harmless } from '../../base/sanitize.ts'
import { FACT, failure, subject } from '../define.ts'
import type { Reasoned } from '../manual.ts'
import type { Rule } from '../types.ts'
import { DOCTOR, JARVIS_HOST } from './access.ts'

const failing: Rule = {
  reads: 'poll',
  find: ({ own }) =>
    own.map(({ part, text }) => ({
      object: 'jarvis',
      name: 'Jarvis',
      says: says[part],
      severity: part === 'disk' || part === 'audit' ? ('crit' as const) : ('warn' as const),
      evidence: [{ label: 'Reason', value: harmless(text) }],
      nextStep: nextSteps[part],
      detail: part,
    })),
  sees: () => true,
}

const says = {
  disk: 'cannot save anything',
  audit: 'found a changed entry in the audit log',
  memory: 'is running out of memory',
  mail: 'cannot send alerts',
  model: 'cannot reach a language model',
  rule: 'cannot check everything',
  backup: 'cannot write its nightly backup',
  heartbeat: 'cannot send its heartbeat',
  copy: 'cannot delete its temporary copy of a guest',
  updates: 'cannot go on with its schedule of updates',
}

const nextSteps = {
  disk: 'Make room on the disk with its data folder.',
  audit: 'Compare the audit log with a backup.',
  memory: 'Give it more memory, or restart it.',
  mail: 'Send a test message in Settings, Alerts.',
  model: 'Check the address and the key of the model.',
  rule: 'This is a bug in Jarvis. Please report it.',
  backup: 'Make room, or correct backups.folder in jarvis.yaml. It is tried every hour.',
  heartbeat: 'Check the monitor, and heartbeat-url in Settings, Server, Secrets.',
  copy: 'Remove the cause, or delete that guest in Proxmox. It is tried every two minutes.',
  updates: 'Remove the cause. It is tried every minute.',
}

const examine: Reasoned = () => ({
  why: 'Jarvis does not change its own machine, settings or secrets.',
  commands: [DOCTOR],
  on: JARVIS_HOST,
  tab: undefined,
})

export const ownProblems = subject({
  'jarvis.failing': failure('Jarvis health problem', failing, FACT, { manual: examine }),
})
