/** `jarvis setup` on a real terminal, against the lab: questions are shown, passwords are not. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import type { Lab } from '../../lab/lab.ts'
import { LAB_PASSWORD } from '../../lab/proxmox/access.ts'
import { missing, suiteNeeding } from '../support/requirements.ts'
import { withFolder } from './driver.ts'
import { openScreen, type Screen } from './screen.ts'
import { startPromptLab } from './servers.ts'

const setup = suiteNeeding<{ lab: Lab }>('setup on a terminal', missing('tmux'))
setup.before(async (t) => {
  t.lab = await startPromptLab()
})
setup.after((t) => t.lab.stop())

const onScreen = (work: (screen: Screen, file: string) => Promise<void>) =>
  withFolder(async (folder) => {
    const file = join(folder, 'jarvis.yaml')
    const env = { JARVIS_DATA: join(folder, 'data') }
    const screen = await openScreen(folder, ['setup', '--file', file], env)
    try {
      await work(screen, file)
    } finally {
      await screen.close()
    }
  })

setup('every question is shown, the password is not, and a wrong one is asked for again', (t) =>
  onScreen(async (screen, file) => {
    const { address, name } = t.lab.nodes[0]!
    await screen.waitFor(/Address of any node \(host or host:port\):$/)
    await screen.answer(address)
    assert.match(
      await screen.waitFor(/Do the fingerprints match\? .*\[no\]$/),
      t.lab.fingerprints[name]!,
    )
    await screen.answer('yes')
    await screen.waitFor(/Password of root@pam .*:$/)
    await screen.answer('not this one')
    const refused = await screen.waitFor(/authentication failure.*\nPassword of root@pam .*:$/)
    assert.not.match(refused, 'not this one')
    await screen.answer(LAB_PASSWORD)
    const consent = await screen.waitFor(/Make these changes now .*\[yes\]$/)
    assert.not.match(consent, LAB_PASSWORD)
    await screen.answer('')
    await screen.waitFor(/SSH key for temperatures, .*\[no\]$/)
    await screen.answer('')
    await screen.waitFor(/Start the server now\? .*\[yes\]$/)
    await screen.answer('no')
    assert.match(await screen.waitFor(/exit code 0$/), `Written: ${file}`)
    assert.match(readFileSync(file, 'utf8'), 'jarvis-audit@pve!jarvis')
  }),
)

setup('Ctrl-C at a question ends it on a new line', () =>
  onScreen(async (screen, file) => {
    await screen.waitFor(/Address of any node/)
    await screen.press('C-c')
    const ended = await screen.waitFor(/exit code 1$/)
    assert.match(ended, /^jarvis: Cancelled\. Nothing was changed\.$/m)
    assert.not.ok(existsSync(file))
  }),
)

setup('Ctrl-C after the changes in Proxmox says what is left there', (t) =>
  onScreen(async (screen, file) => {
    await screen.waitFor(/Address of any node/)
    await screen.answer(t.lab.nodes[0]!.address)
    await screen.waitFor(/Do the fingerprints match\?/)
    await screen.answer('yes')
    await screen.waitFor(/Password of root@pam .*:$/)
    await screen.answer(LAB_PASSWORD)
    await screen.waitFor(/Make these changes now .*\[yes\]$/)
    await screen.answer('')
    await screen.waitFor(/SSH key for temperatures, .*\[no\]$/)
    await screen.press('C-c')
    const ended = await screen.waitFor(/exit code 1$/)
    assert.match(ended, 'No configuration was written. The users and tokens in Proxmox stay')
    assert.not.match(ended, 'Nothing was changed')
    assert.not.ok(existsSync(file))
  }),
)

setup.run()
