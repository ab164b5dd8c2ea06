/** Services whose checks fail. One outage is one problem: that of a service in a guest, or else of a host. */

import { isIPv6 } from 'node:net'
import { days, minutes, seconds } from '../../../base/clock.ts'
import { count, timeOfDay, withStop } from '../../../base/format.ts'
import { isKeyOf } from '../../../base/keys.ts'
import { harmless } from '../../../base/sanitize.ts'
import type { ProblemWords } from '../../../base/sentences/problem.ts'
import { paths } from '../../../base/urls.ts'
import { withParts } from '../../../cluster/checks/names.ts'
import type { Check, CheckState, ResultCode } from '../../../cluster/checks/types.ts'
import { isMachineKey } from '../../../cluster/state/machines.ts'
import {
  applicationsIn,
  namesOf,
  ownObjectOf,
  resultsOf,
  WAIT_FOR_CAUSE_MS,
} from '../../diagnosis/evidence/failing-checks.ts'
import { type CheckGroup, groupFailingChecks, isListedIn } from '../../diagnosis/evidence/groups.ts'
import { recordFlapping } from '../../diagnosis/outages.ts'
import { describePast, meaningOf } from '../../diagnosis/reasons.ts'
import { listDiagnoses } from '../../diagnosis/record.ts'
import { listSteps } from '../../repairs/sequences.ts'
import { restartService } from '../../repairs/service.ts'
import { advice, FACT, failure, lasting, subject } from '../define.ts'
import { explain } from '../explain-outage.ts'
import { type Reasoned, sh } from '../manual.ts'
import type { Finding, ProblemRule, Scene } from '../types.ts'
import { JARVIS_HOST } from './access.ts'

/** Checks that run once a minute see one outage within this time. */
const TOGETHER_MS = minutes(2)
const WARN_DAYS = 14
/** The status with which Cloudflare sends its error 1033. */
const NO_TUNNEL = 530

/** Two checks of one program that fail together are one service. */
const victimsIn = (states: readonly CheckState[]): string[] => {
  const first = states.reduce((a, b) => (b.since < a.since ? b : a))
  const isSameService = (state: CheckState): boolean =>
    state !== first &&
    state.owner !== undefined &&
    state.owner.name === first.owner?.name &&
    state.since - first.since <= TOGETHER_MS
  return states.filter((state) => !isSameService(state)).map(({ check }) => harmless(check.name))
}

const NEXT_STEPS: Partial<Record<ResultCode, string>> = {
  late: 'Check that the job still runs, and that it calls its push URL.',
  reported: 'Read the log of the job.',
  certificate:
    'Renew the certificate. For a self-signed one, or an old device, let the check accept any certificate.',
  'no-record': 'Check the DNS record, and whether a filter blocks the name.',
  'unknown-name': 'Check the host name and its DNS record.',
  'no-resolver': 'Check the DNS server that Jarvis uses, and that of the domain.',
  status: 'Open the address. If this status is normal, add it to the check.',
}

const certificateCommand = ({ host = '', port = 443 }: Check): string =>
  sh`openssl s_client -connect ${`${isIPv6(host) ? `[${host}]` : host}:${port}`} -servername ${host} </dev/null | openssl x509 -noout -issuer -dates`

/** The query of a URL may hold a key, and every role reads incidents. */
const commandOf = (check: Check): string => {
  const { type, http = '', dns = '', record = 'A', host = '', port = 0 } = check
  const commands = {
    http: sh`curl -v -m 10 -o /dev/null ${http.replace(/[?#].*/s, '')}`,
    tcp: sh`nc -vz -w 10 ${host} ${port}`,
    ping: sh`ping -c 3 ${host}`,
    dns: host ? sh`dig ${`@${host}`} -p ${port} ${dns} ${record}` : sh`dig ${dns} ${record}`,
    certificate: certificateCommand(check),
    // Calling its URL would report a success.
    push: 'crontab -l; systemctl list-timers',
  }
  return commands[type]
}

const staysDown = ({ status, since }: CheckState, { now }: Scene): boolean =>
  status === 'down' && now - since >= WAIT_FOR_CAUSE_MS

const describeFlapping = (states: readonly CheckState[], scene: Scene): ProblemWords => {
  const since = timeOfDay(states[0]!.flapsSince ?? scene.now, scene.timeZone ?? 'UTC')
  return {
    why: [`It has gone down and come back by itself at least three times since ${since}.`],
    past: describePast('flapping'),
  }
}

export const findingOf = (group: CheckGroup, scene: Scene): Finding[] => {
  const { object, states } = group
  const [first] = states as [CheckState]
  const { code = 'ok' } = first.last ?? {}
  const since = Math.min(...states.map((state) => state.since))
  const common = {
    object,
    detail: group.detail,
    since,
    severity: 'crit',
    evidence: resultsOf(states),
    cause: code,
    outage: { checks: states.map(({ check }) => harmless(check.name)), diagnoses: [] },
    command: commandOf(first.check),
  } as const
  if (object === 'jarvis') {
    const says = `cannot resolve host names, so ${count(states.length, 'check')} fail`
    return [
      {
        ...common,
        name: 'Jarvis',
        says,
        words: { why: [] },
        nextStep: 'Check the DNS server in /etc/resolv.conf of its machine.',
      },
    ]
  }
  const found = explain(group, scene)
  if (!found) return []
  const texts = [...new Set(states.slice(0, 3).map(({ last }) => harmless(last?.text)))]
  const { circumstance, sentence, facts = [], words, ...detail } = found
  const results = texts.join('; ')
  const reason = circumstance ?? (sentence ? `. ${sentence}` : `: ${results}`)
  const isFlapping = states.every(
    (state) => state.isFlapping && (found.isWaiting || !staysDown(state, scene)),
  )
  const applications = applicationsIn(states)
  const is = applications.length > 1 ? 'are' : 'is'
  const [application, parts] = applications[0]!
  const isInParts = applications.length === 1 && parts.length > 1
  const how = (words: string): string => withParts(`${is} ${words}`, isInParts ? parts : [])
  const state = isFlapping
    ? how('flapping between up and down')
    : `${how('down')}${circumstance ?? ''}`
  const why = words?.why ?? [withStop(`The check reports: ${results}`)]
  if (isMachineKey(object) && listDiagnoses(found)[0]?.reason === 'unseen' && !sentence)
    why.push('Jarvis has not found the cause.')
  const isMinor = states.every(({ check }) => check.origin === 'environment')
  return [
    {
      ...common,
      name: isInParts ? application : namesOf(states, 3),
      evidence: [...common.evidence, ...facts],
      victims: victimsIn(states),
      words: {
        ...words,
        headline: `{name} ${state}`,
        why: circumstance ? [] : why,
        ...(isFlapping && describeFlapping(states, scene)),
        isPlural: applications.length > 1,
      },
      says: isFlapping ? state : `${how('down')}${reason}`,
      nextStep:
        first.last?.status === NO_TUNNEL
          ? 'Cloudflare cannot reach your tunnel. Check cloudflared and your internet connection.'
          : (NEXT_STEPS[code] ?? 'Check the service and its host.'),
      ...detail,
      ...(isFlapping && {
        outage: recordFlapping(states, scene),
        severity: 'warn',
        isCertain: true,
        isWaiting: false,
        mayRepair: false,
      }),
      ...(isMinor && { severity: 'info' }),
      // No lost node or storage explains these.
      ...((first.check.type === 'push' || code === 'certificate') && { isCertain: true }),
    },
  ]
}

/** After a start of Jarvis, a check without a result proves nothing. */
const hasResults: ProblemRule['sees'] = ({ checks = [] }, object) =>
  !checks.some(
    (state) =>
      state.status === 'pending' &&
      state.last?.code !== 'cannot-run' &&
      (object === 'jarvis' || ownObjectOf(state) === object),
  )

/** A pending check of another service says nothing about this outage. */
const hasOwnResults: NonNullable<ProblemRule['seesPart']> = (scene, object, detail) => {
  const open = scene
    .openOn?.('check.down', object)
    .find(({ id }) => (id.split(' ')[2] ?? '') === detail)
  const own = (scene.checks ?? []).filter((state) => open && isListedIn(open, state))
  // A check goes down only after several failures, so one that is up may have failed last.
  if (own.some(({ status, last }) => status === 'up' && last && last.code !== 'ok')) return false
  return hasResults(own.length > 0 ? { ...scene, checks: own } : scene, object)
}

const down: ProblemRule = {
  reads: 'checks',
  find: (scene) => groupFailingChecks(scene).flatMap((group) => findingOf(group, scene)),
  sees: () => true,
  seesPart: hasOwnResults,
}

/** A restart or a rollback would not wait for what the service needs. */
const unknownParent: ProblemRule = {
  reads: 'checks',
  find: ({ checks = [], checkNames }) =>
    checks.flatMap((state) => {
      const { name, dependsOn } = state.check
      if (dependsOn === undefined || checkNames?.().has(dependsOn.toLowerCase()) !== false)
        return []
      return {
        object: ownObjectOf(state),
        name: `The check ${harmless(name)}`,
        says: `depends on ${harmless(dependsOn)}, but no check has that name`,
        severity: 'warn',
        evidence: [],
        nextStep: 'Correct its dependsOn, or remove it.',
        button: { text: 'Edit the check', path: paths.check(name), isPage: true },
        detail: harmless(name).replace(/\s/g, '_'),
      }
    }),
  sees: () => true,
}

/** Short-lived certificates are renewed late, so at most the last fifth of their life counts. */
const expiring: ProblemRule = {
  reads: 'checks',
  find: ({ checks = [], now }) =>
    checks.flatMap((state) => {
      const { check, last } = state
      // A certificate that fails the check is an outage.
      if (!last?.certificate || last.code !== 'ok') return []
      // For a page whose certificate is not verified, the date does not matter either.
      if (check.insecure && check.type === 'http' && check.warnDays === undefined) return []
      const { from, until } = last.certificate
      const ahead =
        check.warnDays === undefined
          ? Math.min(days(WARN_DAYS), (until - from) / 5)
          : days(check.warnDays)
      if (ahead === 0 || until - now > ahead) return []
      const day = new Date(until).toISOString().slice(0, 10)
      const left = count(Math.ceil((until - now) / days(1)), 'day')
      return {
        object: ownObjectOf(state),
        name: harmless(check.name),
        says:
          until <= now
            ? 'has an expired certificate'
            : `has a certificate that expires within ${left}`,
        severity: until <= now ? 'crit' : 'warn',
        evidence: [{ label: 'Valid until', value: day, sentence: `It is valid until ${day}.` }],
        nextStep: 'Renew the certificate, and reload the service.',
        command: certificateCommand(check),
        detail: harmless(check.name).replace(/\s/g, '_'),
      }
    }),
  sees: ({ checks = [] }, object) =>
    checks.every(
      (state) =>
        ownObjectOf(state) !== object ||
        state.last?.code === 'ok' ||
        !/http|certificate/.test(state.check.type),
    ),
}

/** It would never report an outage, so its owner has to know. */
const blind: ProblemRule = {
  reads: 'checks',
  find: ({ checks = [] }) =>
    checks.flatMap((state) => {
      const { check, last } = state
      if (last?.advice === undefined) return []
      return {
        object: ownObjectOf(state),
        name: `The check ${harmless(check.name)}`,
        says: `cannot tell whether its service works: ${last.text}`,
        severity: 'warn',
        evidence: [],
        nextStep: last.advice,
        command: commandOf(check),
        detail: harmless(check.name).replace(/\s/g, '_'),
      }
    }),
  sees: hasResults,
}

const examine: Reasoned = ({ problem, vmid, cli }) => {
  const { object, cause, command } = problem
  const diagnoses = listDiagnoses(problem)
  if (cause === 'late' || cause === 'reported')
    return {
      why: 'Jarvis only hears from this job, and cannot start it.',
      commands: [['Find the job', command ?? '']],
      on: 'the machine of the job',
      tab: undefined,
    }
  const isInGuest = isKeyOf('guest', object)
  const inGuest = cli === 'pct' ? sh`pct exec ${vmid} --` : sh`qm guest exec ${vmid} --`
  return {
    why: isMachineKey(object)
      ? 'Jarvis restarts a service only where that is likely to help.'
      : 'Jarvis knows of nothing in a guest that it could restart.',
    commands: [
      ['Ask it as the check does', command ?? 'getent hosts HOST'],
      ...(isInGuest && !diagnoses.some(({ reason }) => meaningOf(reason).lies === 'closed-guest')
        ? [['Read the log of the guest', `${inGuest} journalctl -n 50 -p warning`] as const]
        : []),
    ],
    on: isMachineKey(object) ? undefined : JARVIS_HOST,
    tab: isInGuest
      ? diagnoses[0]?.reason === 'no-link'
        ? 'guest/hardware'
        : 'guest/console'
      : undefined,
  }
}

const renew: Reasoned = (target) => ({
  ...examine(target),
  why: 'Jarvis does not know which program issues this certificate.',
})

const correct: Reasoned = (target) => ({
  ...examine(target),
  why: 'Only you know how this service can be asked. Change the check on its page, under Services.',
})

export const checkProblems = subject({
  'check.down': failure('Service down', down, lasting(WAIT_FOR_CAUSE_MS, seconds(20)), {
    repair: restartService,
    sequence: listSteps('check'),
    isSeenLate: true,
    manual: examine,
  }),
  'check.blind': advice('Check without a verdict', blind, lasting(minutes(2)), {
    recovery: '{name} no longer lacks a verdict',
    manual: correct,
  }),
  'check.unknown-parent': advice(
    'Check depends on an unknown check',
    unknownParent,
    lasting(minutes(2)),
    {
      recovery: '{name} no longer depends on an unknown check',
      manual: correct,
    },
  ),
  'check.certificate': advice('Service certificate expires', expiring, FACT, {
    recovery: 'The certificate of {name} is no longer about to expire',
    manual: renew,
  }),
})
