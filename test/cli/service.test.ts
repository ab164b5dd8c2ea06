/** The installation of the service leaves alone what its owner has written. */
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { requireNoOwnUnit } from '../../cli/service/install.ts'
import { suite } from '../support/uvu.ts'
import { root, withFolder } from './driver.ts'

const test = suite('the units of the service')

test('only a unit that came with the program may be replaced', () =>
  withFolder((folder) => {
    const install = (): void => requireNoOwnUnit(folder, [root, join(folder, 'missing')])
    assert.not.throws(install)
    const unit = join(folder, 'jarvis.service')
    cpSync(join(root, 'docs/deploy/jarvis.service'), unit)
    assert.not.throws(install)
    writeFileSync(unit, 'Environment=JARVIS_PORT=4001\n', { flag: 'a' })
    assert.throws(install, /jarvis\.service differs .* Nothing was changed/)
  }))

test.run()
