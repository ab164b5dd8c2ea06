/** The export and the load of a kept image run in a real shell, with stand-ins for Docker and for the free space. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { imageKeeper } from '../../../../lib/jobs/versions/image/keeper.ts'
import { OBTAIN } from '../../../../lib/jobs/versions/image/return-script.ts'

const test = suite('the archive of a kept image')

const MANIFEST = JSON.stringify([
  { Config: 'blobs/sha256/c0', RepoTags: null, Layers: ['blobs/sha256/a1', 'blobs/sha256/b2'] },
])

const STORES = {
  classic: '[[Backing Filesystem extfs]]',
  containerd: '[[driver-type io.containerd.snapshotter.v1]]',
}
type Machine = { store: keyof typeof STORES; dockerGiB: number; containerdGiB: number }
const ROOMY: Machine = { store: 'classic', dockerGiB: 9, containerdGiB: 9 }

/** Returns the exit code of `command` for an image of 2 GiB whose export has these blobs. */
const run = (command: string, blobs: string, machine: Machine): number | null => {
  const { store, dockerGiB, containerdGiB } = machine
  const cwd = mkdtempSync(join(tmpdir(), 'jarvis-layers-'))
  const script = `${imageKeeper.functions}
mkdir -p export/blobs/sha256 && (cd export/blobs/sha256 && touch ${blobs}) && echo '${MANIFEST}' >export/manifest.json
${OBTAIN}
docker() {
  case $* in
    'image save'*) tar -C export -c blobs manifest.json ;;
    info*DriverStatus*) echo '${STORES[store]}' ;;
    info*) echo . ;;
    'image inspect'*) echo ${2 * 2 ** 30}
  esac
}
df() { echo; case $2 in .) echo - - - ${dockerGiB * 2 ** 20} ;; *) echo - - - ${containerdGiB * 2 ** 20}; esac; }
print_version() { echo 1.0; }
set -f; ${command}`
  const { status } = spawnSync('sh', ['-c', script], { cwd })
  rmSync(cwd, { recursive: true })
  return status
}

test('only an export with each layer and its configuration is kept', () => {
  const keep = (blobs: string) => run('keep sha256:1', blobs, ROOMY)
  assert.equal(['a1 b2 c0', 'a1 c0', 'a1 b2'].map(keep), [0, 1, 1])
})

test('only the classic store needs room for an export', () => {
  const keep = (store) =>
    run('keep sha256:1', 'a1 b2 c0', { store, dockerGiB: 1, containerdGiB: 1 })
  assert.equal(['classic', 'containerd'].map(keep), [1, 0])
})

test('a load needs room for the unpacked image where its store lies', () => {
  const command = `docker image save | gzip >image.tar.gz; echo image ${2 * 2 ** 20} >.jarvis-kind; load ./image.tar.gz app`
  const load = (machine: Partial<Machine>) => run(command, 'a1 b2 c0', { ...ROOMY, ...machine })
  assert.equal([load({ dockerGiB: 1 }), load({ containerdGiB: 0 })], [1, 0])
  const store = 'containerd'
  assert.equal([load({ store, dockerGiB: 0 }), load({ store, containerdGiB: 1 })], [0, 1])
})

test.run()
