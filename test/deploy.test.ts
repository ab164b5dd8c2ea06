/** The ready-made files for containers: what they name is there, and fits together. */
import { existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parse } from 'yaml'
import { root } from './cli/driver.ts'

const deploy = suite('ready-made files')
const folder = join(root, 'docs/deploy')
const read = (name: string) => readFileSync(join(folder, name), 'utf8')

deploy('compose builds the checkout, and its comment says from where', () => {
  const text = read('compose.yaml')
  const { services, volumes } = parse(text) as {
    services: { jarvis: { build: { context: string; dockerfile: string }; volumes: string[] } }
    volumes: Record<string, unknown>
  }
  const { build, volumes: mounts } = services.jarvis
  // Compose resolves paths against the folder of the file, not against the one it is called in.
  const context = resolve(folder, build.context)
  assert.is(context, resolve(root))
  assert.ok(existsSync(join(context, build.dockerfile)))
  for (const [, path] of text.matchAll(/-f (\S+)/g)) assert.ok(existsSync(join(root, path!)), path)
  const [volume, target] = mounts[0]!.split(':')
  assert.ok(volume! in volumes)
  assert.match(readFileSync(join(context, build.dockerfile), 'utf8'), `VOLUME ${target}\n`)
})

deploy('both Compose files open the same volume', () => {
  const former = parse(read('compose.yaml'))
  const { services, volumes } = parse(readFileSync(join(root, 'compose.yaml'), 'utf8'))
  // Without names of its own, a file names its volume after its folder.
  assert.equal([former.name, former.volumes], [undefined, { jarvis: null }])
  assert.match(volumes.jarvis.name, /:-deploy_jarvis}$/)
  assert.equal(services.jarvis.volumes, former.services.jarvis.volumes)
})

deploy.run()
