/** Compose creates a container again if this label differs from its own name for the image. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { REPLACE } from '../../../../lib/jobs/versions/image/record-script.ts'
import { withFolder } from '../../../cli/driver.ts'

const LABEL = 'com.docker.compose.image'
const recordWith = (digest: string): string => `Host "Init":true\nLabels "${LABEL}":"${digest}"`

const readLabel = (folder: string, present: string): string => {
  const script = `${REPLACE}\nlocate_image() { echo "$records"; }\nprint_request`
  const given = { name: 'wiki', id: 'old-id', present, parent: '-', records: folder }
  const env = { ...process.env, ...given, record: recordWith('present-manifest') }
  return JSON.parse(execFileSync('sh', ['-c', script], { env, encoding: 'utf8' })).Labels[LABEL]
}

test('the label is the one that Compose has given a container of that image, or else its id', () =>
  withFolder(async (folder) => {
    assert.is(readLabel(folder, 'new-id'), 'old-id')
    assert.is(readLabel(folder, 'old-id'), 'present-manifest')
    writeFileSync(join(folder, 'wiki.record'), `${recordWith('old-manifest')}\n`)
    assert.is(readLabel(folder, 'new-id'), 'old-manifest')
  }))

test.run()
