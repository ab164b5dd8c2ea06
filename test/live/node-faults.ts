/** Drills that break the node itself. They run only on a node that was named as disposable. */
import { minutes } from '../../lib/base/clock.ts'
import { fault, machine } from './guest-faults.ts'
import { NAME, USER } from './ownership.ts'
import { addGuest, addToken, type GuestSpec } from './pool.ts'
import type { LiveDrill, Trial } from './trial.ts'

const guest: GuestSpec = { ...machine('at-boot'), options: { onboot: 1 } }
const ALONE: Partial<LiveDrill> = { touchesNode: true, runs: 'alone' }
export const BOOT_MS = minutes(15)
export const BOOT_ID = '/proc/sys/kernel/random/boot_id'

export const nodeAndCluster = ({ target }: Trial): string[] => [`node/${target.node}`, 'cluster']

/** A node that others depend on is protected, so its repairs may ask. */
const brokenService = (name: string, unit: string, script: string, kinds: string[]): LiveDrill =>
  fault(
    name,
    guest,
    async (t) => {
      const on = nodeAndCluster(t)
      const isWell = `systemctl is-active ${unit} && ! ps -o stat= -p $(systemctl show -P MainPID ${unit}) | grep -q T`
      t.undo.push(() =>
        t.target.sh(
          `${isWell} || { systemctl kill --signal CONT ${unit} || true; systemctl start ${unit}; }`,
        ),
      )
      await t.cause(script, 'end')
      await t.noticed(kinds, { on })
      await t.repaired(isWell, { on, mayAsk: true })
      await t.resolved()
    },
    ALONE,
  )

const NO_API = ['cluster.unreachable', 'node.api']

const HAS_STARTED_GUESTS =
  'systemctl is-active pveproxy >/dev/null && systemctl is-active pve-guests'

/** Resolves when the node has another boot id than `before`, and `condition` succeeds on it. */
export const untilBooted = (
  t: Trial,
  before: string,
  condition = HAS_STARTED_GUESTS,
): Promise<boolean> =>
  t.untilNode('the node comes back', `! grep -q ${before} ${BOOT_ID} && ${condition}`, BOOT_MS)

const restartNode = async (t: Trial, restart: () => Promise<unknown>): Promise<void> => {
  const before = await t.sh(`sync; cat ${BOOT_ID}`)
  await t.cause(restart)
  await untilBooted(t, before)
}

/** For a drill that switches the node off. Returns what switches it on, which a failed drill does too. */
export const willPowerOn = async (t: Trial): Promise<() => Promise<void>> => {
  const before = await t.sh(`cat ${BOOT_ID}`)
  const powerOn = async (): Promise<void> => {
    if (await t.target.holds('true').catch(() => false)) return
    await t.reset?.()
    await untilBooted(t, before)
  }
  t.undo.push(powerOn)
  return powerOn
}

export const nodeDrills: LiveDrill[] = [
  fault(
    'unit-failed',
    machine('unit'),
    async (t) => {
      const on = [`node/${t.target.node}`]
      await t.sh(`printf '[Service]\\nExecStart=/bin/sleep 7200\\n' > /run/systemd/system/${NAME}.service
      systemctl start ${NAME}`)
      await t.cause(`systemctl kill --signal KILL ${NAME}`)
      await t.noticed('service.failed', { on, says: new RegExp(NAME), withinMs: minutes(7) })
      await t.repaired(`systemctl is-active ${NAME}`, { on, mayAsk: true, title: new RegExp(NAME) })
      await t.resolved()
    },
    { touchesNode: true },
  ),
  brokenService('pvestatd-stopped', 'pvestatd', 'systemctl stop pvestatd', ['node.silent']),
  brokenService('pvestatd-frozen', 'pvestatd', 'systemctl kill --signal STOP pvestatd', [
    'node.silent',
  ]),
  brokenService('pveproxy-stopped', 'pveproxy', 'systemctl stop pveproxy', NO_API),
  brokenService('pvedaemon-stopped', 'pvedaemon', 'systemctl stop pvedaemon', NO_API),
  fault(
    'token-revoked',
    guest,
    async (t) => {
      await t.sh(`pveum acl modify / --users ${USER} --roles PVEAuditor`)
      const audit = await addToken(t.target, 'revoked', t.clock.now())
      const restart = async (settings: { audit: typeof audit | undefined }): Promise<void> => {
        await t.child.kill()
        await t.child.start(settings)
      }
      t.undo.push(() => restart({ audit: undefined }))
      await restart({ audit })
      await t.up()
      const before = t.seen.alerts.length
      await t.cause(`pveum user token remove ${USER} revoked`, 'end')
      await t.noticed('cluster.unreachable', { on: ['cluster'], says: /rejects the API token/ })
      await t.alerted()
      await t.pause(minutes(0.5))
      const alerts = t.seen.alerts.slice(before).filter(({ topic }) => topic !== 'over')
      t.demand(alerts.length === 1, `several alerts: ${alerts.map((a) => a.subject).join('; ')}`)
      await t.undo.pop()?.()
      await t.resolved()
    },
    ALONE,
  ),
  {
    ...ALONE,
    name: 'node-reboot',
    is: 'intended',
    guest,
    async run(t) {
      await t.up()
      await restartNode(t, () =>
        t.sh('systemd-run --on-active=1 --timer-property=AccuracySec=1 systemctl reboot'),
      )
      await t.quiet(t.isRunning, { on: [t.object, ...nodeAndCluster(t)] })
    },
  },
  // Two messages tell of the reset. The first names the guest that does not start at boot.
  fault(
    'node-reset',
    machine('not-at-boot'),
    async (t) => {
      const other = await addGuest(t.target, t.site, guest, t.takeVmid())
      await t.target.write('post', `${other.path}/status/start`)
      await t.up()
      const sysrq = `systemd-run --on-active=1 --timer-property=AccuracySec=1 sh -c 'echo b > /proc/sysrq-trigger'`
      await restartNode(t, t.reset ?? (() => t.sh(sysrq)))
      // A node that boots quickly is back before corosync gives it up, and so is never offline.
      const restart = await t.noticed('node.restarted', { on: nodeAndCluster(t) })
      await t.alerted()
      const told = () => t.seen.alerts.filter(({ incident }) => incident === restart.id)
      const missing = told()[0]?.text ?? ''
      t.demand(/not-at-boot has been down/.test(missing), `its alert names no guest: ${missing}`)
      await t.leftOff()
      await t.pressStart()
      await t.until('the message that everything is back', () => told().at(-1)?.topic === 'over')
      t.demand(told().length === 2, `${told().length} messages about the restart`)
      const guests = [t.object, `guest/${other.vmid}`]
      const own = t.seen.alerts.find(({ object = '' }) => guests.includes(object))
      t.demand(!own, `a guest has an alert of its own: ${own?.subject}`)
    },
    {
      ...ALONE,
      whyNot: ({ hasOwnKernel, canPowerOn }) =>
        !hasOwnKernel &&
        !canPowerOn &&
        'needs --reset-command, because the node may be a container, whose host would be reset',
    },
  ),
]
