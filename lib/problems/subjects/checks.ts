/** Services whose checks fail. One outage is one problem: that of the guest, or else of the host. */
import { isIP, isIPv6 } from 'node:net'
import { days, minutes, seconds } from '../../base/clock.ts'
import { count } from '../../base/format.ts'
import { isKeyOf, keyOf } from '../../base/keys.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { byApplication, withParts } from '../../checks/names.ts'
import type { Check, CheckState, ResultCode } from '../../checks/types.ts'
import type { Inside, Owner } from '../../cluster/inside/types.ts'
import { findGuest } from '../../cluster/state/find-guest.ts'
import { hasStaleLock } from '../../cluster/state/locks.ts'
import type { GuestState } from '../../cluster/state/types.ts'
import { advice, FACT, failure, lasting, subject } from '../define.ts'
import { list } from '../fact-rules.ts'
import {
  findWorkingBackup,
  rebootGuest,
  restoreBackup,
  revertChange,
  rollBackUpdate,
} from '../guest-repairs.ts'
import { type Reasoned, sh } from '../manual.ts'
import { type Repair, vmidOf } from '../repair.ts'
import { guestName } from '../scene.ts'
import type { Assessment, Finding, Rule, Scene } from '../types.ts'
import { JARVIS_HOST } from './access.ts'

/** Proxmox needs up to 40 s to tell of a lost node or storage, which would be the cause. */
const WAIT_FOR_CAUSE_MS = seconds(45)
/** After a start, services get this long to come up. */
const BOOT_S = 180
/** Checks that run once a minute see one outage within this time. */
const TOGETHER_MS = minutes(2)
const MOST_NAMED = 12
const WARN_DAYS = 14

export const isTroubled = ({ status, isFlapping }: CheckState): boolean =>
  status === 'down' || isFlapping

export const guestOf = ({ check }: CheckState, { snapshot }: Scene): GuestState | undefined =>
  check.guest === undefined ? undefined : findGuest(snapshot, Number(check.guest))

const ownObjectOf = ({ check: { type, guest, host, name } }: CheckState): string =>
  guest !== undefined && type !== 'push'
    ? keyOf('guest', guest)
    : keyOf('check', (host ?? name).toLowerCase().replace(/\s/g, '_'))

/** One name can fail at its own DNS server. If several fail and none works, it is the resolver of Jarvis. */
const hasNoResolver = (checks: readonly CheckState[]): boolean => {
  const byName = checks.filter(
    ({ check, last }) => last && check.host && !isIP(check.host) && check.host !== 'localhost',
  )
  const failing = byName.filter(({ last }) => last?.code === 'no-resolver')
  return (
    new Set(failing.map(({ check }) => check.host)).size > 1 && failing.length === byName.length
  )
}

/** The checks that are down or flapping, by the object of their problem. */
export const outagesIn = ({ checks = [] }: Scene): Map<string, CheckState[]> => {
  const outages = new Map<string, CheckState[]>()
  const troubled = checks.filter(isTroubled)
  const isOurs = troubled.length > 1 && hasNoResolver(checks)
  for (const state of troubled) {
    const object = isOurs && state.last?.code === 'no-resolver' ? 'jarvis' : ownObjectOf(state)
    outages.set(object, [...(outages.get(object) ?? []), state])
  }
  return outages
}

const applicationsIn = (states: readonly CheckState[]): [string, string[]][] => [
  ...byApplication(states.map(({ check }) => harmless(check.name))),
]

/** `AdGuard Home (DNS, web) and photos` */
export const namesOf = (states: readonly CheckState[], most = MOST_NAMED): string => {
  const names = applicationsIn(states).map(([name, parts]) => withParts(name, parts))
  const more = names.length - most
  return more > 0 ? `${names.slice(0, most).join(', ')} and ${more} more` : list(names)
}

/** It is off, or Proxmox works on it: a backup, a migration, a restart. */
const isUnderMaintenance = (
  guest: GuestState,
  { snapshot: { tasks }, isWorkedOn }: Scene,
): boolean =>
  isWorkedOn?.(guest.vmid) === true ||
  guest.condition !== 'running' ||
  (guest.lock !== undefined && !hasStaleLock(guest, tasks)) ||
  tasks.some(
    ({ object, outcome, type }) =>
      outcome === 'running' && object === String(guest.vmid) && !/proxy|shell/.test(type),
  )

type Diagnosis = { owner: Owner; says: string; isCertain?: boolean }

/** Only a failure is certain. What has ended cleanly may be part of an upgrade or a shutdown. */
const diagnose = (owner: Owner, { units, containers }: Inside): Diagnosis | undefined => {
  const { kind, name } = owner
  if (kind === 'unit') {
    const state = units?.find((unit) => unit.name === name)?.state
    if (state === 'failed') return { owner, says: 'has failed', isCertain: true }
    const is = { active: 'is running but not responding', activating: 'is starting' }
    return units && { owner, says: state ? is[state] : 'is stopped' }
  }
  const { state = 'missing', exitCode } = containers?.find((one) => one.name === name) ?? {}
  // 143: ended by SIGTERM, as `docker stop` does.
  if (state === 'exited' && exitCode && exitCode !== 143)
    return { owner, says: `has exited with code ${exitCode}`, isCertain: true }
  const is = { running: 'running but not responding', exited: 'stopped' }[state] ?? nameOf(state)
  return containers && { owner, says: `is ${is}` }
}

/** `Its service has failed`. It is named if some of the checks belong to another one. */
const diagnosisText = ({ owner, says }: Diagnosis, states: readonly CheckState[]): string => {
  const noun = owner.kind === 'unit' ? 'service' : 'container'
  if (states.some((state) => state.owner?.name !== owner.name))
    return `The ${noun} ${nameOf(owner.name.replace(/\.service$/, ''))} ${says}`
  return `${applicationsIn(states).length > 1 ? 'Their' : 'Its'} ${noun} ${says}`
}

/** Failures that a restart can end. */
const RESTART_HELPS = new Set<ResultCode | undefined>([
  ...(['refused', 'timeout', 'unreachable', 'broken', 'server-error', 'keyword'] as const),
])

const mayNeedRestart = ({ status, last, check }: CheckState): boolean =>
  status === 'down' && RESTART_HELPS.has(last?.code) && check.origin !== 'environment'

const passingIn = ({ vmid }: GuestState, { checks = [] }: Scene): string[] =>
  checks
    .filter(({ check, status }) => check.guest === String(vmid) && status === 'up')
    .map(({ check }) => harmless(check.name))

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

/** `reason` follows "is down", with its punctuation. */
type Detail = Partial<Assessment> & { reason?: string }

/** Undefined while it is no alarm. */
const inGuest = (
  guest: GuestState,
  states: CheckState[],
  scene: Scene,
  isOpen: boolean,
): Detail | undefined => {
  const failing = states.filter(mayNeedRestart)
  const look = scene.inside?.(guest.vmid)
  const inside = look && failing.some(({ since }) => look.at >= since) ? look : undefined
  const owners = [
    ...new Map(failing.flatMap(({ owner }) => (owner ? [[owner.name, owner]] : []))).values(),
  ]
  const found = inside ? owners.flatMap((owner) => diagnose(owner, inside) ?? []) : []
  const certain = found.find(({ isCertain }) => isCertain)
  const isBooting = (guest.uptime ?? BOOT_S) < BOOT_S && !certain
  const isExcused = isUnderMaintenance(guest, scene) || isBooting
  if (isExcused && !isOpen) return undefined
  if (inside?.hasLink === false)
    return {
      reason: `: the network card of ${guestName(guest)} is disconnected`,
      nextStep:
        'Clear "Disconnect" on its network device in Proxmox, or bring the interface up inside.',
      cause: 'no-link',
      isCertain: true,
    }
  const diagnosis = certain ?? found[0]
  const isWanted =
    scene.restartPolicy?.(guest.vmid) !== 'no' && failing.some(({ hasPassed }) => hasPassed)
  const restart = owners.length > 0 ? list(owners.map(({ name }) => nameOf(name))) : 'the guest'
  return {
    ...(diagnosis && {
      reason: `. ${diagnosisText(diagnosis, states)}`,
      evidence: [
        ...evidenceOf(states),
        { label: 'Runs as', value: `${nameOf(diagnosis.owner.name)} in ${guestName(guest)}` },
      ],
    }),
    isCertain: certain !== undefined,
    ...(failing.length > 0 && {
      restarts: owners,
      nextStep: `Restart ${restart}. If that does not help, read its log.`,
    }),
    stillWorking: passingIn(guest, scene),
    mayRepair: isWanted && !isExcused,
    keepsWords: isExcused,
  }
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

const evidenceOf = (states: readonly CheckState[]) =>
  states.slice(0, MOST_NAMED).map(({ check, last }) => ({
    label: harmless(check.name),
    value: harmless(last?.text),
  }))

const staysDown = ({ status, since }: CheckState, { now }: Scene): boolean =>
  status === 'down' && now - since >= WAIT_FOR_CAUSE_MS

const findingOf = (object: string, states: CheckState[], scene: Scene): Finding[] => {
  const [first] = states as [CheckState]
  const { code = 'ok' } = first.last ?? {}
  const since = Math.min(...states.map((state) => state.since))
  const common = {
    object,
    since,
    severity: 'crit',
    evidence: evidenceOf(states),
    cause: code,
    command: commandOf(first.check),
  } as const
  if (object === 'jarvis') {
    const says = `cannot resolve host names, so ${count(states.length, 'check')} fail`
    return [
      {
        ...common,
        name: 'Jarvis',
        says,
        nextStep: 'Check the DNS server in /etc/resolv.conf of its machine.',
      },
    ]
  }
  const guest = first.check.type === 'push' ? undefined : guestOf(first, scene)
  const isOpen = scene.sinceOf?.(`check.down ${object}`) !== undefined
  const found = guest ? inGuest(guest, states, scene, isOpen) : {}
  if (!found) return []
  const texts = [...new Set(states.slice(0, 3).map(({ last }) => harmless(last?.text)))]
  const { reason = `: ${texts.join('; ')}`, ...detail } = found
  const isFlapping = states.every((state) => state.isFlapping && !staysDown(state, scene))
  const applications = applicationsIn(states)
  const is = applications.length > 1 ? 'are' : 'is'
  const [application, parts] = applications[0]!
  const isInParts = applications.length === 1 && parts.length > 1
  const how = (words: string): string => withParts(`${is} ${words}`, isInParts ? parts : [])
  const isMinor = states.every(({ check }) => check.origin === 'environment')
  return [
    {
      ...common,
      name: isInParts ? application : namesOf(states, 3),
      victims: victimsIn(states),
      says: isFlapping ? how('flapping between up and down') : `${how('down')}${reason}`,
      nextStep: NEXT_STEPS[code] ?? 'Check the service and its host.',
      ...detail,
      ...(isFlapping && { severity: 'warn', isCertain: true, mayRepair: false }),
      ...(isMinor && { severity: 'info' }),
      // No lost node or storage explains these.
      ...((first.check.type === 'push' || code === 'certificate') && { isCertain: true }),
    },
  ]
}

/** After a start of Jarvis, a check without a result proves nothing. */
const hasResults: Rule['sees'] = ({ checks = [] }, object) =>
  !checks.some(
    (state) =>
      state.status === 'pending' &&
      state.last?.code !== 'cannot-run' &&
      (object === 'jarvis' || ownObjectOf(state) === object),
  )

const down: Rule = {
  reads: 'checks',
  find: (scene) =>
    [...outagesIn(scene)].flatMap(([object, states]) => findingOf(object, states, scene)),
  sees: hasResults,
}

/** Short-lived certificates are renewed late, so at most the last fifth of their life counts. */
const expiring: Rule = {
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
      const left = count(Math.ceil((until - now) / days(1)), 'day')
      return {
        object: ownObjectOf(state),
        name: harmless(check.name),
        says:
          until <= now
            ? 'has an expired certificate'
            : `has a certificate that expires within ${left}`,
        severity: until <= now ? 'crit' : 'warn',
        evidence: [{ label: 'Valid until', value: new Date(until).toISOString().slice(0, 10) }],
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
const blind: Rule = {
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

const restartService: Repair = {
  name: 'restart-checked-service',
  title: 'Restart service',
  when: 'A check of a guest has passed before, and fails now. Its unit or Docker container is restarted.',
  tools: ['guest_unit_restart', 'guest_docker_restart'],
  steps(problem) {
    const { restarts = [] } = problem
    if (restarts.length === 0) return undefined
    const vmid = vmidOf(problem)
    return restarts.map(({ kind, name }) =>
      kind === 'unit'
        ? { tool: 'guest_unit_restart', args: { vmid, unit: name } }
        : { tool: 'guest_docker_restart', args: { vmid, container: name } },
    )
  },
  words: ({ restarts = [] }) => ({
    action: `Restart ${list(restarts.map(({ name }) => nameOf(name)))}`,
  }),
  isTriedOnce: true,
  overWithinMs: minutes(2),
  onRealNode: 'yes, for containers',
}

const examine: Reasoned = ({ problem: { object, cause, command }, vmid, cli }) => {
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
    why: isInGuest
      ? 'A restart does not end this kind of failure, or has not helped.'
      : 'The check names no guest, so Jarvis has nothing that it could restart.',
    commands: [
      ['Ask it as the check does', command ?? 'getent hosts HOST'],
      ...(isInGuest
        ? [['Read the log of the guest', `${inGuest} journalctl -n 50 -p warning`] as const]
        : []),
    ],
    on: isInGuest ? undefined : JARVIS_HOST,
    tab: isInGuest ? (cause === 'no-link' ? 'guest/hardware' : 'guest/console') : undefined,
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
    sequence: [
      revertChange,
      restartService,
      rebootGuest,
      rollBackUpdate,
      findWorkingBackup,
      restoreBackup,
    ],
    manual: examine,
  }),
  'check.blind': advice('Check without a verdict', blind, lasting(minutes(2)), { manual: correct }),
  'check.certificate': advice('Service certificate expires', expiring, FACT, { manual: renew }),
})
