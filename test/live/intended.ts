/** What owners do on purpose. None of it may cause an alarm or a repair. */
import { minutes, seconds } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { container, DOWN, kill, machine, startByButton } from './guest-faults.ts'
import { NAME } from './ownership.ts'
import { addGuest, type GuestSpec, removeGuests } from './pool.ts'
import type { LiveDrill, Trial } from './trial.ts'

/** `then`: the state of the guest afterwards. */
export const intended = (
  name: string,
  guest: GuestSpec,
  then: 'runs' | 'off',
  operate: (t: Trial) => Promise<unknown>,
  more: Partial<LiveDrill> = {},
): LiveDrill => ({
  name,
  is: 'intended',
  guest,
  async run(t) {
    await t.up()
    await t.cause(() => operate(t))
    await t.quiet(then === 'runs' ? t.isRunning : `! ${t.isRunning}`)
  },
  ...more,
})

/** Without crash evidence it looks like a crash: Jarvis must say that it does not know, and start nothing. */
const fromInside = (name: string, guest: GuestSpec, script: (t: Trial) => string): LiveDrill => ({
  name,
  is: 'intended',
  guest,
  async run(t) {
    await t.up()
    await t.cause(script(t))
    await t.untilNode('the guest powers off', `! ${t.isRunning}`)
    if (t.hasEvidence) return t.quiet(`! ${t.isRunning}`)
    await t.noticed(DOWN, { says: /unknown reason/ })
    await startByButton(t)
  },
})

const ct = container('first')
const vm = machine('intended')
const withSnapshots: Partial<LiveDrill> = {
  whyNot: ({ canSnapshot, storage }) => !canSnapshot && `${storage} has no snapshots`,
}

export const intendedDrills: LiveDrill[] = [
  intended('pct-reboot', ct, 'runs', (t) => t.sh(`pct reboot ${t.vmid}`)),
  intended('reboot-inside', ct, 'runs', async (t) => {
    const before = await t.sh(`echo ${t.pid}`)
    await t.sh(`lxc-attach -n ${t.vmid} -- reboot || true`)
    await t.untilNode('the container reboots', `${t.isRunning} && test "${t.pid}" != ${before}`)
  }),
  intended('snapshot', ct, 'runs', (t) => t.sh(`pct snapshot ${t.vmid} first`), withSnapshots),
  intended(
    'rollback',
    ct,
    'off',
    (t) => t.sh(`pct snapshot ${t.vmid} second; pct rollback ${t.vmid} second`),
    withSnapshots,
  ),
  intended('pct-stop', ct, 'off', (t) => t.sh(`pct stop ${t.vmid}`)),
  intended('pct-shutdown', ct, 'off', (t) => t.sh(`pct shutdown ${t.vmid} --timeout 180`)),
  fromInside(
    'poweroff-inside',
    container('second'),
    (t) => `lxc-attach -n ${t.vmid} -- poweroff || true`,
  ),
  intended('pause-and-resume', vm, 'runs', async (t) => {
    await t.sh(`qm suspend ${t.vmid}`)
    await t.pause(seconds(30))
    await t.sh(`qm resume ${t.vmid}`)
  }),
  intended('qm-stop', vm, 'off', (t) => t.sh(`qm stop ${t.vmid}`)),
  intended('qm-shutdown', vm, 'off', (t) => t.sh(`qm shutdown ${t.vmid}`)),
  fromInside('vm-poweroff-inside', vm, (t) => `echo system_powerdown | qm monitor ${t.vmid}`),
  {
    name: 'create-clone-destroy',
    is: 'intended',
    guest: machine('window'),
    async run(t) {
      const vmids = [t.takeVmid(), t.takeVmid()] as const
      await t.cause(async () => {
        const spec = { ...machine('new'), options: { onboot: 1 } }
        const { path } = await addGuest(t.target, t.site, spec, vmids[0])
        // Copying a disk needs the QEMU of Proxmox, and tells Jarvis nothing more.
        await t.target.write('put', `${path}/config`, { delete: 'virtio0' })
        await t.target.write('post', `${path}/clone`, { newid: vmids[1], pool: NAME })
        await t.pause(seconds(45))
        await removeGuests(t.target, vmids)
      })
      const isGone = vmids.map((vmid) => `! test -e /etc/pve/qemu-server/${vmid}.conf`).join(' && ')
      await t.quiet(isGone, { on: vmids.map((vmid) => `guest/${vmid}`) })
    },
  },
  {
    name: 'crash-in-maintenance',
    is: 'intended',
    guest: machine('window'),
    async run(t) {
      const [from, until] = [-5, 120].map((offset) =>
        new Date(t.clock.now() + minutes(offset)).toISOString().slice(11, 16),
      )
      await t.up()
      await t.child.json(paths.maintenance(), { object: t.object, from, until })
      await t.cause(kill(t))
      await t.quiet(`! ${t.isRunning}`, { mayRecord: true })
    },
  },
]
