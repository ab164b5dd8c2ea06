/** Docker 29 keeps its images in containerd's folder, which can be on another disk than its own. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { diskInGuest } from '../../../../lib/jobs/space/disk.ts'
import { offerFiles } from '../../../../lib/jobs/space/offer-files.ts'
import { createLocalShell } from '../../../support/local-shell.ts'

const shell = createLocalShell()
const { home } = shell
/** It is another file system than the home on every Linux. */
const OTHER_DISK = '/dev'
const local = (word) =>
  word.replaceAll('/var/lib/containerd', OTHER_DISK).replaceAll('PATH=', `PATH=${home}/stubs:`)
const exec = (host, words, options) =>
  shell.exec(host, words.slice(words.indexOf('sh')).map(local), options)
const stub = (name, body) =>
  writeFileSync(`${home}/stubs/${name}`, `#!/bin/sh\n${body}`, { mode: 0o755 })

test.after(() => shell.close())

test('what Docker can free is offered for the disk that holds it', async () => {
  for (const folder of ['stubs', 'docker/containers'])
    mkdirSync(`${home}/${folder}`, { recursive: true })
  stub('pidof', 'true')
  stub(
    'docker',
    `case $* in
  version*) echo 1.52 ;;
  *RootDir*) echo ${home}/docker ;;
  *DriverStatus*) echo '[[driver-type io.containerd.snapshotter.v1]]' ;;
  *) echo '{"Images":[],"BuildCache":[{"InUse":false,"Shared":false,"Size":5000}]}' ;;
esac`,
  )
  const sizeOn = async (mount) => {
    const disk = diskInGuest({ node: 'pve', kind: 'lxc', vmid: 100 }, 'it', mount)
    const { items } = await offerFiles({ ssh: { exec } }, disk)
    return items.find(({ kind }) => kind === 'build-cache')?.size
  }
  assert.equal([await sizeOn(home), await sizeOn(OTHER_DISK)], [undefined, 5000])
})

test.run()
