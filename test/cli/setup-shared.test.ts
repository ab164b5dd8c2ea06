/** Several installations on one cluster: each has its own tokens, and leaves those of the others alone. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parse } from 'yaml'
import type { Lab } from '../../lab/lab.ts'
import { LAB_PASSWORD } from '../../lab/proxmox/access.ts'
import { systemClock } from '../../lib/base/clock.ts'
import { placeOf } from '../../lib/cluster/proxmox/tls.ts'
import { loginByPassword, loginByToken } from '../../lib/startup/setup/first-connection.ts'
import { readExistingAccess } from '../../lib/startup/setup/plan.ts'
import { run, withFolder } from './driver.ts'
import { startPromptLab } from './servers.ts'

const shared = suite('two installations on one cluster')
let lab: Lab
shared.before.each(async () => {
  lab = await startPromptLab()
})
shared.after.each(() => lab.stop())

const node = () => {
  const { name, address } = lab.nodes[0]!
  return { address, fingerprint: lab.fingerprints[name]! }
}
const trusted = () => ({ place: placeOf(node().address), trust: node(), clock: systemClock })
const asRoot = () => loginByPassword(trusted(), { user: 'root@pam', password: LAB_PASSWORD })
const existing = async () => {
  const session = await asRoot()
  return readExistingAccess(session).finally(() => session.close())
}
const setup = async (file: string, line: string, piped = LAB_PASSWORD) => {
  const words = line.replace(
    'AT',
    `--address ${node().address} --fingerprint ${node().fingerprint}`,
  )
  const told = await run(['setup', '--file', file, ...words.split(' ')], { piped })
  assert.is(told.code, 0, told.err)
  return told
}
const tokensIn = (file: string): { id: string; secret: string }[] =>
  parse(readFileSync(file, 'utf8')).cluster.tokens
const useTokens = async (file: string) => {
  for (const token of tokensIn(file)) {
    const session = loginByToken(trusted(), token)
    await session.call('GET', '/version').finally(() => session.close())
  }
}

shared('a copy gets tokens of its own with the same rights, and keeps its settings', () =>
  withFolder(async (folder) => {
    const [first, copy] = [join(folder, 'first.yaml'), join(folder, 'copy.yaml')]
    await setup(first, 'AT --yes --roles environments --pool boxes --storage nvme1 --port 4100')
    const text = readFileSync(first, 'utf8')
    writeFileSync(copy, text.replace(/^( +)- name: .*\n/m, '$&$1  aliases: [master]\n'))
    const before = await existing()
    const root = await asRoot()
    const { value } = await root
      .call<{ value: string }>('POST', '/access/users/root@pam/token/once', { privsep: false })
      .finally(() => root.close())

    await setup(copy, 'AT --yes --reconnect --token-name ct101 --login-token root@pam!once', value)
    assert.equal((await existing()).acl, before.acl)
    assert.match(readFileSync(copy, 'utf8'), /port: 4100.*- master/s)
    await setup(copy, '--yes --add manage')
    assert.equal(
      tokensIn(copy).map(({ id }) => id),
      ['audit', 'environments', 'manage'].map((role) => `jarvis-${role}@pve!ct101`),
    )
    await useTokens(first)
    await useTokens(copy)
  }),
)

shared('a new installation takes a free name, and replaces only its own tokens', () =>
  withFolder(async (folder) => {
    const [first, second] = [join(folder, 'first.yaml'), join(folder, 'second.yaml')]
    await setup(first, 'AT --yes')
    await setup(second, 'AT --yes')
    await useTokens(first)
    const { tokens } = await existing()
    await setup(second, 'AT --yes --overwrite')
    assert.equal((await existing()).tokens, tokens)
    await useTokens(first)
    await useTokens(second)
  }),
)

shared('removal leaves what the other one uses; after the last one Proxmox is as it was', () =>
  withFolder(async (folder) => {
    const [first, second] = [join(folder, 'first.yaml'), join(folder, 'second.yaml')]
    const before = await existing()
    await setup(first, 'AT --yes --roles operate,manage')
    await setup(second, 'AT --yes --roles operate,environments --pool boxes --token-name two')
    const unasked = await run(['setup', '--remove', '--file', first], { piped: LAB_PASSWORD })
    assert.match(unasked.err, /pveum user delete jarvis-manage@pve.*Nothing was changed/s)
    await useTokens(first)

    assert.match((await setup(first, '--remove --yes')).out, 'jarvis-audit@pve stays')
    await useTokens(second)
    await setup(join(folder, 'purged.yaml'), 'AT --remove --yes --token-name two')
    assert.equal(await existing(), before)
  }),
)

shared.run()
