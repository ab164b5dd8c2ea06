/** Finds out whether a browser could load the programs of the web interface. */
import { Script } from 'node:vm'
import { messageOf } from '../../../base/errors.ts'
import { nodeMachine, runOn } from '../../machine.ts'
import { type SshAccess, unreadable } from '../command.ts'
import type { ProxmoxFault } from './parse.ts'
import { READ_WEB_FILE, WEB_FILES } from './script.ts'

/** The largest of the files has about 2 MiB. */
const MOST_BYTES = 6 * 1024 ** 2

/** Many owners patch these files without harm, so a changed one is parsed. It is never run. */
const findSyntaxError = (program: string): string | undefined => {
  if (program.trim() === '') return 'The file is empty or missing'
  try {
    new Script(program)
    return undefined
  } catch (error) {
    return messageOf(error)
  }
}

/** The returned function takes the output of a check-up, and reads only the files that have changed since. */
export const createWebFileJudge = (ssh: SshAccess) => {
  const known = new Map<string, { stamp: string | undefined; error: string | undefined }>()

  const readError = async (node: string, path: string): Promise<string | undefined> => {
    const call = { script: READ_WEB_FILE, args: [path, WEB_FILES[path]!], maxBytes: MOST_BYTES }
    const { code, stdout, truncated } = await runOn(ssh, nodeMachine(node), call)
    if (truncated || stdout === 'packaged\n') return undefined
    if (code !== 0 || !stdout.startsWith('changed\n')) throw unreadable('md5sum')
    return findSyntaxError(stdout.slice('changed\n'.length))
  }

  return async (node: string, output: string): Promise<ProxmoxFault[]> => {
    const faults: ProxmoxFault[] = []
    for (const path of Object.keys(WEB_FILES)) {
      const stamp = output.split('\n').find((line) => line.startsWith(`web ${path} `))
      const before = known.get(`${node} ${path}`)
      // A file that cannot be read keeps its last verdict, and must not hide a deeper fault.
      if (!before || before.stamp !== stamp)
        await readError(node, path).then(
          (error) => known.set(`${node} ${path}`, { stamp, error }),
          () => undefined,
        )
      const { error } = known.get(`${node} ${path}`) ?? {}
      if (error) faults.push({ cause: 'web', subject: path, package: WEB_FILES[path], line: error })
    }
    return faults
  }
}
