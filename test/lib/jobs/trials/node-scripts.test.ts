/** The real scripts run in namespaces with their own /etc and network. The test bed has the real systemd and ifupdown2. */

import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { REFERENCES } from '../../../../lib/cluster/changes/services/reference-scripts.ts'
import { LIST_FILES, READ_FILES } from '../../../../lib/cluster/changes/services/scripts.ts'
import { KEEP_FILES, WRITE_FILES } from '../../../../lib/jobs/trials/files/scripts.ts'
import {
  ARM_GUARD,
  CONFIRM_GUARD,
  RUN_GUARD,
} from '../../../../lib/jobs/trials/node/guard-scripts.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const SCRIPTS = {
  LIST_FILES,
  READ_FILES,
  REFERENCES,
  KEEP_FILES,
  WRITE_FILES,
  ARM_GUARD,
  CONFIRM_GUARD,
  RUN_GUARD,
}

/** Here, the network file is a shell script. `timer` runs what the last timer would, and `boot` what the unit would. */
const NODE = String.raw`set -e
mkdir -p etc/pve etc/network etc/corosync etc/systemd/system/multi-user.target.wants bin
cp -a /etc/alternatives etc/
mount --bind etc /etc; mount --bind bin /usr/local/sbin; mount -t tmpfs none /etc/pve; mount -t tmpfs none /run
add() { printf '#!/bin/sh\n%s\n' "$2" >"bin/$1"; chmod +x "bin/$1"; }
add systemd-run 'all=$*; shift $(($# - 3)); case $all in *on-active*) echo "$*" >/run/timer ;; *) "$@"; esac'
add sync true
add systemctl 'case $* in start*) touch /run/failed ;; reset-failed*) rm -f /run/failed ;; *is-failed*) [ -e /run/failed ]; esac'
add ifreload 'sh /etc/network/interfaces'
add ifquery '[ ! -e /run/unapplied ]'
add ping 'echo "$*" | grep -qw 192.0.2.1'
add corosync-quorumtool 'cat /run/quorum'
# The two ends of one pair in the bridge would be a loop, whose broadcasts keep every core busy.
ip link add veth101i0 type veth peer guest0; ip link add nic0 type veth peer switch0
ip link set guest0 up; ip link set switch0 up
echo 'ip link add vmbr0 up type bridge; ip link set nic0 master vmbr0 up
ip address add 192.0.2.2/24 dev vmbr0; ip route replace default via 192.0.2.1' >/etc/network/interfaces
bin/ifreload; ip link set veth101i0 master vmbr0 up
set +e
job=$PWD/job area=network file=/etc/network/interfaces
arm() {
  echo "$file|file|0:0|644|$(echo "$1" | sha256sum | cut -c-64)|$(echo "$1" | base64 -w 0)" | sh KEEP_FILES "$job" >/dev/null
  sh ARM_GUARD "$job" $area 180 $file
}
change() { arm "$1" && sh WRITE_FILES "$job" $file && sh RUN_GUARD "$job" apply; }
timer() { sh -c "$(cat /run/timer)" >/dev/null; }
boot() { sed -n 's/^ExecStart=//p' /etc/systemd/system/*.wants/* | sh >/dev/null; }
`

const runOnNode = (commands: string): string => {
  const cwd = mkdtempSync(join(tmpdir(), 'node-scripts-'))
  try {
    for (const [name, script] of Object.entries(SCRIPTS)) writeFileSync(join(cwd, name), script)
    const words = ['-mn', 'sh', '-c', `${NODE}${commands}\nexit 0`]
    return `${execFileSync('unshare', words, { cwd, stdio: 'pipe' })}`
      .replace(/^end\n/gm, '')
      .trim()
  } finally {
    rmSync(cwd, { recursive: true })
  }
}

const test = suiteNeeding(
  'the scripts for a node',
  process.getuid?.() === 0 ? missing('ip') : 'it needs root',
)

test('a confirmed change outlasts the timer and a boot, and frees the node for the next one', () => {
  assert.is(
    runOnNode('change true; sh CONFIRM_GUARD $job; timer; boot; cat $file; job=$job.2; arm :'),
    'confirmed\ntrue',
  )
})

test('a change whose confirmation Jarvis has not heard still goes back when Jarvis asks', () => {
  const output = runOnNode(`change 'ip route replace default dev vmbr0 via 192.0.2.1 mtu 1400'
    sh CONFIRM_GUARD $job; sh RUN_GUARD $job undo; ip route show default; timer; sh CONFIRM_GUARD $job`)
  assert.match(output, /^confirmed\ndefault via 192.0.2.1 dev vmbr0 *\nlate$/)
})

test('a wrong gateway is not confirmed, goes back, and cannot be confirmed or written later', () => {
  const output = runOnNode(`change 'ip route replace default via 192.0.2.9'; sh CONFIRM_GUARD $job
    timer; ip route show default; sh CONFIRM_GUARD $job; sh WRITE_FILES $job $file`)
  assert.match(output, /^gateway\ndefault via 192.0.2.1 .*\nlate\nrefused taken-back$/)
})

test('a guest that has lost its bridge prevents the confirmation, and gets its port back', () => {
  const output = runOnNode(`change "ip link del vmbr0; $(sed s/vmbr0/vmbr1/g $file)"
    sh CONFIRM_GUARD $job; timer; ip -o link show veth101i0`)
  assert.match(output, /^ports\n.* master vmbr0 /)
})

test('a boot takes the change back, and leaves that of the dialog alone', () => {
  const output = runOnNode(
    'echo dialog >$file.new; change true; boot; cat $file $file.new; find /etc -name "jarvis*"',
  )
  assert.match(output, /via 192.0.2.1\ndialog$/)
})

test('going back does not apply a mistake that nobody had applied', () => {
  const output =
    runOnNode(`good=$(cat $file); echo 'touch /run/applied' >$file; touch /run/unapplied
    change "$good"; timer; cat $file; ls /run/applied`)
  assert.is(output, 'touch /run/applied')
})

test('a second change, a lost quorum and active HA are refused', () => {
  assert.is(runOnNode('change true; job=$job.2; change :'), 'refused pending')
  const clustered = 'touch /etc/corosync/corosync.conf; echo "vm: 100" >/etc/pve/resources.cfg;'
  const quorate = `${clustered} echo 'Quorate:          Yes' >/run/quorum;`
  assert.is(runOnNode(`${clustered} change true`), 'refused no-quorum')
  assert.is(runOnNode(`${quorate} change true; rm /run/quorum; sh CONFIRM_GUARD $job`), 'quorum')
  assert.is(
    runOnNode(`${quorate} mkdir /etc/pve/ha; mv /etc/pve/*.cfg /etc/pve/ha; change true`),
    'refused active-ha',
  )
})

test('the firewall is written without chmod or chown, and goes back once /etc/pve is writable', () => {
  const output = runOnNode(`area=firewall file=/etc/pve/cluster.fw; echo old >$file; arm new
    add chown false; add chmod false; sh WRITE_FILES $job $file
    mount -o remount,ro /etc/pve; rm /run/timer; boot; cat $file
    mount -o remount,rw /etc/pve; timer; cat $file`)
  assert.is(output, 'new\nold')
})

test('a file that cannot be put back ends as a failed unit, whose start tries once more', () => {
  const output =
    runOnNode(`change 'ip route replace default via 192.0.2.9'; mount --bind -r $file $file
    sh RUN_GUARD $job undo; seq 42 >>/run/jarvis-guard-job
    for try in 1 2 3 4; do next=$(cat /run/timer) && rm /run/timer && sh -c "$next" >/dev/null 2>&1; done
    boot; ls /run/timer /run/failed; (job=$job.2; arm :)
    umount $file; boot; ip route show default; ls /run/failed; find /etc -name "jarvis*"`)
  assert.match(
    output,
    /^refused not-back ?\n\/run\/failed\nrefused stuck ?\ndefault via 192.0.2.1 [^\n]*$/,
  )
})

test('no root, link or reference leads a survey into /etc/pve/priv', () => {
  const output = runOnNode(`mkdir /etc/pve/priv /etc/app; ln -s /etc/pve/priv /etc/app/link
    echo /srv/hidden >/etc/pve/priv/hidden.cfg; echo 'a /etc/app/link/hidden.cfg /srv/open' >/etc/app/app.conf
    sh LIST_FILES whole:/etc/pve top:/etc/pve whole:/etc/app whole:/etc/app/link/hidden.cfg mode:/etc/app/../pve/priv/hidden.cfg
    sh READ_FILES copy /etc/app/link/hidden.cfg /etc/pve/priv/hidden.cfg
    . ./REFERENCES; printf 'path %s\\n' /etc/app /etc/pve | references`)
  assert.match(output, /app\.conf.*uses \/srv\/open/s)
  assert.not.match(output, /hidden|priv/)
})

test.run()
