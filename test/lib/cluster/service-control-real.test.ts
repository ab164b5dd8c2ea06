/** Controls units under real systemd, and services under a stand-in for OpenRC. */
import * as assert from 'uvu/assert'
import { propertiesOf } from '../../../lib/cluster/inside/unit-properties.ts'
import { CONTROL_SERVICE, SHOW_UNIT } from '../../../lib/cluster/service-control.ts'
import { rulesKind } from '../../../lib/jobs/trials/baseline/rules.ts'
import { readRuns, startServices } from '../../../lib/jobs/trials/services.ts'
import { loneStep } from '../../support/job-step.ts'
import { realNodeSuite } from '../../support/real-node.ts'
import { until } from '../../support/until.ts'

const { test, sh, ssh } = realNodeSuite('the control of services')

const FUNCTIONS = `${SHOW_UNIT}\n${CONTROL_SERVICE}`
const call = (lines: string): Promise<string> => sh(`set +e\n${FUNCTIONS}\n${lines}`)
const show = async (unit: string) => propertiesOf(await call(`show_unit ${unit}`))
const writeUnit = (name: string, lines: string): Promise<string> =>
  sh(`printf '${lines}\\n' >/etc/systemd/system/${name}.service`)

const run = { site: { ssh }, guest: { ref: { kind: 'node', node: 'pve' } }, step: loneStep() }
const shop = { kind: 'unit', name: 'shop.service' }
const readShop = async (): Promise<string> => (await readRuns(run, [shop]))[0].is

test('a restart wakes a stopped process, so that it need not wait for ExecStop', async () => {
  await writeUnit(
    'shop',
    '[Service]\\nExecStart=sleep 600\\nExecStop=sh -c "while grep -q stopped /proc/$MAINPID/status; do sleep 1; done"',
  )
  await sh('systemctl daemon-reload; systemctl start shop; systemctl kill --signal=STOP shop')
  const before = await show('shop')
  await call('control restart unit:shop.service')
  const now = await show('shop')
  assert.is(now.ActiveState, 'active')
  assert.is.not(now.InvocationID, before.InvocationID)
})

test('the unit of a tunnel is stopped and disabled, and its undo enables it again, each also twice', async () => {
  await writeUnit(
    'tunnel@',
    '[Service]\\nExecStart=sleep 600\\n[Install]\\nWantedBy=multi-user.target',
  )
  await sh('systemctl enable --now tunnel@wg0')
  const trial = { ...run, site: { ssh, changes: {} }, folder: '/var/backups/job' }
  const lines = ['unit tunnel@wg0.service']
  const describe = () => call('systemctl is-enabled tunnel@wg0; systemctl is-active tunnel@wg0; :')
  await rulesKind.keep(trial, lines)
  for (const _ of [1, 2]) await rulesKind.change(trial, lines)
  assert.is(await describe(), 'disabled\ninactive')
  for (const _ of [1, 2]) await rulesKind.undo(trial, lines)
  assert.is(await describe(), 'enabled\nactive')
})

test('a start brings back the units that the stop has taken down', async () => {
  await writeUnit('till', '[Unit]\\nRequires=shop.service\\n[Service]\\nExecStart=sleep 600')
  await writeUnit('shop', '[Service]\\nExecStart=sleep 600')
  await sh('systemctl daemon-reload; systemctl start till')
  const between = await call(
    'control stop unit:shop.service; systemctl is-active shop; control start unit:shop.service',
  )
  assert.is(between, 'inactive')
  await until(async () => (await show('till')).ActiveState === 'active')
  assert.is(await readShop(), 'running')
})

test('the restart of a trial reads the changed unit file, and a failure shows', async () => {
  await writeUnit('shop', '[Service]\\nType=exec\\nExecStart=/bin/gone')
  await startServices(run, [{ ...shop, how: 'restart' }])
  await until(async () => (await readShop()) === 'failed')
  assert.is(await call('control restart unit:shop.service 2>/dev/null || echo failed'), 'failed')
})

test('OpenRC: only a crashed service that fails to restart is reset', async () => {
  const play = (status: number): Promise<string> =>
    sh(`unshare -m sh <<'PLAY'
mount -t tmpfs none /run; mkdir /run/openrc /run/bin; : >/run/openrc/softlevel; PATH=/run/bin:$PATH
echo 'case $2 in status) exit ${status} ;; ?*) echo $1 $2 >>/run/calls; [ $2 != restart ]; esac' >/run/bin/rc-service
chmod +x /run/bin/rc-service
${FUNCTIONS}
control restart unit:shop.service; code=$?
echo $code $(show_unit shop.service | grep ActiveState) $(grep -v exists /run/calls)
PLAY`)
  assert.is(await play(32), '0 ActiveState=failed shop restart shop zap shop start')
  assert.is(await play(3), '1 ActiveState=inactive shop restart')
})

test('OpenRC: a trial fails if its service refuses to restart and runs on', async () => {
  await sh(`mv /run/systemd/system /run/systemd/aside; mkdir /run/openrc; : >/run/openrc/softlevel
echo '[ "$2" != restart ]' >/usr/local/bin/rc-service; chmod +x /usr/local/bin/rc-service`)
  const error = await startServices(run, [{ ...shop, how: 'restart' }]).catch((thrown) => thrown)
  await sh('rm -r /run/openrc /usr/local/bin/rc-service; mv /run/systemd/aside /run/systemd/system')
  assert.is(error.details?.rule, 'not-restarted')
})

test.run()
