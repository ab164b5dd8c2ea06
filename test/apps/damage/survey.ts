/** Finds out with strace which files an application opens when it starts and answers. It runs in a bed. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { BED, type Container } from '../container.ts'
import { createSteps } from '../steps.ts'
import { type Application, findRoot, listPreparations } from './applications.ts'

const LIMIT_S = 300

/** Takes the output of `strace -xx`, which writes each byte of a path in hexadecimal. `-y` adds the folder of a relative path. */
export const listOpened = (trace: string): string[] => {
  const decode = (bytes = ''): string => Buffer.from(bytes.replaceAll('\\x', ''), 'hex').toString()
  const calls = trace.matchAll(/ (?:openat|open|execve)\((?:\w+<([\\x\da-f]*)>, )?"([\\x\da-f]+)"/g)
  const paths = [...calls].map(([, folder, path]) =>
    decode(path).startsWith('/') ? join(decode(path)) : join(decode(folder), decode(path)),
  )
  return [...new Set(paths)].filter((path) => /^\/(?!(proc|sys|dev|run|tmp)\/)/.test(path)).sort()
}

/** strace follows only what the guest's systemd starts meanwhile. */
const traceStarts = async (guest: Container, work: () => Promise<void>): Promise<string[]> => {
  const file = join(BED, 'strace')
  const options = '-f -z -xx -y -e trace=openat,?open,execve -e signal=none'.split(' ')
  const strace = spawn('strace', [...options, '-o', file, '-p', `${guest.readPid()}`], {
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  const ended = once(strace, 'exit')
  // Its first message says that it has attached.
  await Promise.race([once(strace.stderr, 'data'), ended])
  // On SIGTERM, strace can wait for ever for a process in vfork.
  await work().finally(() => strace.kill('SIGKILL'))
  await ended
  return listOpened(readFileSync(file, 'utf8'))
}

export const surveyFiles = async (
  application: Application,
  containers: Container[],
): Promise<string[]> => {
  const { guests, proof, unit } = application
  const guest = containers.find((one) => one.guest.name === application.guest)!
  const run = async (script: string): Promise<void> => {
    const { ok, output } = await guest.run(script, LIMIT_S)
    if (!ok) throw new Error(output)
  }
  const fault = { guests, proof, before: listPreparations(application), break: [] }
  const steps = createSteps(fault, containers, async () => {})
  await steps.run('before')
  await steps.waitForProof()
  // What systemd opens to start any unit does not belong to the application.
  const common = unit ? await traceStarts(guest, () => run('systemd-run --wait true')) : []
  const opened = await traceStarts(guest, async () => {
    await run(`systemctl restart ${unit ?? 'containerd docker'}`)
    await steps.waitForProof()
  })
  await run(`${findRoot(application)}
while IFS= read -r path; do [ ! -f "$root$path" ] || echo "$path"; done >/run/opened <<'END'
${opened.filter((path) => !common.includes(path)).join('\n')}
END`)
  return readFileSync(`/proc/${guest.readPid()}/root/run/opened`, 'utf8').match(/.+/g) ?? []
}
