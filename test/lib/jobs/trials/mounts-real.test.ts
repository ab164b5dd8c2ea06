/** Uses a reverted fstab in a real shell, under real systemd. */
import * as assert from 'uvu/assert'
import { USE_FSTAB } from '../../../../lib/jobs/trials/files/mounts.ts'
import { realNodeSuite } from '../../../support/real-node.ts'

const { test, sh, ssh } = realNodeSuite('the mounts of a reverted fstab')

const use = async (...paths: string[]): Promise<string> =>
  (await ssh.exec('pve', ['sh', '-c', USE_FSTAB, 'sh', '/srv/job', ...paths])).stdout.trim()

test('a sound line is mounted once, and a bad line or a folder with files is refused', async () => {
  await sh(`mkdir -p /srv/job /srv/good /srv/bad /srv/used; echo jam >/srv/used/pantry
    printf 'tmpfs /srv/%s tmpfs size=%s 0 0\\n' good 1M bad 1MB used 1M >/etc/fstab`)
  assert.equal([await use('/srv/good'), await use('/srv/good')], ['end', 'end'])
  await sh('rm /srv/job/mounted')
  assert.is(await use('/srv/good', '/srv/bad'), 'refused mount-gone /srv/bad')
  assert.is(await use('/srv/used'), 'refused mount-hides /srv/used')
  assert.is(await sh(`awk '$2 ~ "^/srv/" { print $2 }' /proc/mounts`), '/srv/good')
})

test('a mount that fails takes those of its job away again, unless one is in use', async () => {
  await sh(`mkdir -p /srv/job /srv/first /srv/bad
    printf 'tmpfs /srv/%s tmpfs size=%s 0 0\\n' first 1M bad 1MB >/etc/fstab`)
  assert.is(await use('/srv/first', '/srv/bad'), 'refused mount-gone /srv/bad')
  assert.not.match(await sh('cat /proc/mounts'), '/srv/first')
  await use('/srv/first')
  await sh('mkdir /srv/first/inner && mount -t tmpfs tmpfs /srv/first/inner')
  assert.is(await use('/srv/first', '/srv/bad'), 'refused mount-busy /srv/first')
})

test('systemd forgets a line that has gone', async () => {
  const readState = () => sh('systemctl show -P LoadState srv-gone.mount')
  await sh("echo 'tmpfs /srv/gone tmpfs size=1MB 0 0' >/etc/fstab; systemctl daemon-reload")
  assert.is(await readState(), 'loaded')
  await sh(': >/etc/fstab')
  assert.equal([await use(), await readState()], ['end', 'not-found'])
})

test.run()
