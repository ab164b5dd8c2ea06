/** Sends the commands of cures through a real sshd, whose stub programs act on the simulated cluster. */
import { answerTo } from '../../lab/ssh/commands.ts'
import { answerToProbe } from '../../lab/ssh/probe-commands.ts'
import { type SshdOptions, startSshd } from '../../lab/sshd/sshd.ts'
import { DOCKER_IN } from '../../lab/world/insides.ts'
import { type Answer, inGuest, onNode } from '../../lab/world/place.ts'
import type { World } from '../../lab/world/world.ts'
import { systemClock } from '../../lib/base/clock.ts'
import type { Db } from '../../lib/base/db/db.ts'
import { silentLog } from '../../lib/base/log.ts'
import { createIdentity } from '../../lib/cluster/ssh/identity.ts'
import { createSsh, type Ssh } from '../../lib/cluster/ssh/ssh.ts'

const NAME = 'real-sshd'

/** Starts the server, and connects the SSH client of Jarvis to it. */
export const openRealSsh = async ({ db, ...options }: SshdOptions & { db: Db }) => {
  const { address, port, keyFile, stop } = await startSshd(options)
  const ssh = createSsh({
    hosts: () => [{ name: NAME, aliases: [], address, port, user: 'root' }],
    identity: createIdentity({ keyFile }),
    db,
    clock: systemClock,
    log: silentLog,
  })
  const close = () => {
    ssh.closeAll()
    return stop()
  }
  try {
    ssh.accept(NAME, (await ssh.readHostKey(NAME)).shown, 'the drill')
  } catch (error) {
    await close()
    throw error
  }
  const exec: Ssh['exec'] = (host, command, more) =>
    ssh.exec(NAME, command, { ...more, env: { ...more?.env, LAB_HOST: host } })
  return { exec, close }
}

/** What a program answers on a simulated host. */
export const answerIn = (world: World, host: string, words: string[]): Answer => {
  const node = world.node(host)
  const place = node ? onNode(node) : inGuest(world.guest(DOCKER_IN)!, world)
  const out = answerToProbe(words.join(' '), place, world)
  return out === undefined ? answerTo(words, place, world) : { out }
}
