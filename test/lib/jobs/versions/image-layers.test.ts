/** An export that lacks a layer is no kept copy. The keeper runs in a real shell, with a stand-in for Docker. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { imageKeeper } from '../../../../lib/jobs/versions/image/keeper.ts'

const test = suite('the layers of a kept image')

const MANIFEST = JSON.stringify([
  { Config: 'blobs/sha256/c0', RepoTags: null, Layers: ['blobs/sha256/a1', 'blobs/sha256/b2'] },
])

/** Returns the exit code of the keeper for an export that has these blobs. */
const keep = (blobs: string): number | null => {
  const cwd = mkdtempSync(join(tmpdir(), 'jarvis-layers-'))
  const script = `${imageKeeper.functions}
mkdir -p export/blobs/sha256 && (cd export/blobs/sha256 && touch ${blobs}) && echo '${MANIFEST}' >export/manifest.json
docker() { case $1$2 in imagesave) tar -C export -c blobs manifest.json ;; info*) echo . ;; imageinspect) echo 1; esac; }
print_version() { echo 1.0; }
set -f; keep sha256:1`
  const { status } = spawnSync('sh', ['-c', script], { cwd })
  rmSync(cwd, { recursive: true })
  return status
}

test('only an export with each layer and its configuration is kept', () => {
  assert.equal(['a1 b2 c0', 'a1 c0', 'a1 b2'].map(keep), [0, 1, 1])
})

test.run()
