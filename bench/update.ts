/** `npm run bench -- update FILE NODE VMID OTHER`: what an update of two packages in a VM costs its node. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { systemClock as clock, minutes, seconds } from '../lib/base/clock.ts'
import { loadConfig } from '../lib/base/config/config.ts'
import { messageOf } from '../lib/base/errors.ts'
import { paths } from '../lib/base/urls.ts'
import { type Child, createChild } from '../test/live/child.ts'
import { copyHostKeys } from '../test/live/command.ts'
import type { Job } from '../test/live/observer.ts'
import { openTarget, type RealConfig, type Target } from '../test/live/target.ts'
import { runInVm } from '../test/live/vm/docker-vm.ts'
import { median, pause, root } from './frame.ts'
import { READ_CPU, sum } from './node-cpu.ts'

const ROUNDS = 3
const TARGET = 1 / 3
/** Jarvis reads much of a node once after its start. */
const SETTLE_MS = seconds(45)
const JOB_MS = minutes(20)
const FOLDER = '/srv/jarvis-bench'
const SOURCE = '/etc/apt/sources.list.d/jarvis-bench.list'

const publish = (version: number): string => `rm -rf ${FOLDER}; mkdir -p ${FOLDER}; cd ${FOLDER}
for name in jarvis-bench-a jarvis-bench-b; do
  mkdir -p $name/DEBIAN
  printf '%s\\n' "Package: $name" 'Version: ${version}' 'Architecture: all' 'Maintainer: bench' 'Description: bench' > $name/DEBIAN/control
  dpkg-deb -b $name $name.deb
  { cat $name/DEBIAN/control; echo "Filename: ./$name.deb"; echo "Size: $(stat -c %s $name.deb)"; echo "SHA256: $(sha256sum < $name.deb | cut -c -64)"; echo; } >> Packages
done
echo 'deb [trusted=yes] copy:${FOLDER} ./' > ${SOURCE}`

/** A group that a node lacks counts as nothing. */
const readCpuS = async (target: Target): Promise<number> => {
  const lines = await target.sh(`${READ_CPU} 2>/dev/null || true`)
  return sum((lines.match(/\d+/g) ?? []).map(Number)) / 1e6
}

const update = async (child: Child, vmid: number): Promise<void> => {
  const request = { tool: 'guest_update', args: { vmids: [vmid] } }
  const { approval } = await child.json<{ approval?: { id: number } }>(paths.execute(), request)
  if (approval) await child.approve(approval.id, String(vmid))
  for (const end = clock.now() + JOB_MS; clock.now() < end; await pause(500)) {
    const [job] = (await child.json<{ jobs: { jobs: Job[] } }>(paths.activity())).jobs.jobs
    if (!job || job.state === 'running') continue
    if (job.state === 'done' && /\b2 packages/.test(job.text ?? '')) return
    throw new Error(`The update did not install two packages: ${job.text}`)
  }
  throw new Error('The update did not end.')
}

/** Returns the CPU time in seconds, from the request to the end of the job. */
const measure = async (config: RealConfig, node: string, vmid: number): Promise<number> => {
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-bench-'))
  const db = await copyHostKeys(config, folder, { clock })
  const target = openTarget(config, node, db, clock)
  const child = createChild(config, folder, { env: process.env, root: config.root })
  const vm = { vmid, sh: target.sh }
  try {
    await runInVm(vm, `${publish(1)}\ndpkg -i ${FOLDER}/*.deb\n${publish(2)}\napt-get -q update`)
    await child.start()
    await pause(SETTLE_MS)
    const [before, began] = [await readCpuS(target), clock.now()]
    await update(child, vmid)
    const cpuS = (await readCpuS(target)) - before
    console.log(
      `${config.root}: ${cpuS.toFixed(1)} s of CPU in ${Math.round((clock.now() - began) / 1000)} s`,
    )
    return cpuS
  } finally {
    await child.kill()
    await runInVm(vm, `dpkg -P jarvis-bench-a jarvis-bench-b; rm -rf ${FOLDER} ${SOURCE}`)
    target.close()
    db.close()
    rmSync(folder, { recursive: true, force: true })
  }
}

try {
  const [file, node, vmid, other] = process.argv.slice(2)
  if (!file || !node || !vmid || !other)
    throw new Error('Usage: npm run bench -- update FILE NODE VMID FOLDER_OF_ANOTHER_JARVIS')
  const config = loadConfig({ root, env: { ...process.env, JARVIS_CONFIG: resolve(file) } })
  const { cluster } = config
  if (!cluster) throw new Error(`${file} names no cluster.`)
  const [own, others]: [number[], number[]] = [[], []]
  for (let round = 0; round < ROUNDS; round++) {
    own.push(await measure({ ...config, cluster }, node, Number(vmid)))
    others.push(await measure({ ...config, cluster, root: resolve(other) }, node, Number(vmid)))
  }
  const ratio = median(own) / median(others)
  console.log(`${ratio.toFixed(2)} times the other Jarvis (target: at most ${TARGET.toFixed(2)})`)
  process.exitCode = ratio <= TARGET ? 0 : 1
} catch (error) {
  console.error(messageOf(error))
  process.exitCode = 2
}
