/** The compiled code beside a part of the bundle is used only if it is intact. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { asPart, createLoader } from '../../cli/bundle-loader.ts'

const loading = suite<{ folder: string }>('bundle loader')
loading.before.each((t) => {
  t.folder = mkdtempSync(join(tmpdir(), 'jarvis-parts-'))
})
loading.after.each((t) => rmSync(t.folder, { recursive: true }))

/** Loads a part that exports "from source" beside a cache that exports "from cached". */
const loadWith = (folder: string, change: (cache: Buffer) => Buffer) => {
  writeFileSync(join(folder, 'part-a.js'), asPart('module.exports="from cached"'))
  writeFileSync(join(folder, 'part-b.js'), asPart('module.exports="from source"'))
  const loader = createLoader(folder)
  loader.load('./part-a.js')
  loader.writeCaches()
  const cache = readFileSync(join(folder, 'part-a.js.cache'))
  writeFileSync(join(folder, 'part-b.js.cache'), change(cache))
  return loader.load('./part-b.js')
}

loading('an intact cache is used', ({ folder }) => {
  assert.is(
    loadWith(folder, (cache) => cache),
    'from cached',
  )
})
loading('a cache with a damaged byte is ignored', ({ folder }) => {
  const damage = (cache: Buffer) => {
    cache.write('X', cache.indexOf('from cached'))
    return cache
  }
  assert.is(loadWith(folder, damage), 'from source')
})
loading('an empty cache is ignored', ({ folder }) => {
  assert.is(
    loadWith(folder, () => Buffer.alloc(0)),
    'from source',
  )
})

loading.run()
