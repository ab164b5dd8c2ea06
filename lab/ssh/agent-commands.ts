/** The guest agents of systems other than Debian, as `qm` prints their answers. */
import { insideOf } from '../world/insides.ts'
import { type Answer, failure, lines } from '../world/place.ts'
import type { Guest } from '../world/types.ts'

/** The errors are those of qemu-ga 7.2. */
export const whyNoScript = ({ data }: Guest): Answer | undefined => {
  if (!data?.system) return undefined
  if (data.system === 'freebsd') return lines(JSON.stringify({ exitcode: 69, exited: 1 }))
  const error =
    data.system === 'rocky'
      ? 'Command guest-exec has been disabled'
      : "Guest agent command failed, error was 'Failed to execute child process “sh” (No such file or directory)'"
  return failure(`Agent error: ${error}`, 255)
}

const volumesOf = (guest: Guest) => {
  const { size, used } = guest.disk
  const volume = (mountpoint: string, type: string, bytes: number) => ({
    name: mountpoint,
    mountpoint,
    type,
    'total-bytes': size,
    'used-bytes': bytes,
  })
  const ofRoot = insideOf(guest).full.has('/') ? size : used
  return guest.data?.system === 'windows'
    ? [volume('D:\\', 'CDFS', size), volume('C:\\', 'NTFS', ofRoot)]
    : [volume('/', 'xfs', ofRoot)]
}

export const agentAnswer = (guest: Guest, command: string | undefined): Answer => {
  const { system = 'debian' } = guest.data ?? {}
  const print = (answer: unknown) => lines(JSON.stringify(answer, null, 3))
  if (command === 'get-osinfo') return print({ id: system === 'windows' ? 'mswindows' : system })
  if (command !== 'get-fsinfo') return {}
  const desc = 'Command guest-get-fsinfo has been disabled'
  return print(
    system === 'freebsd' ? { error: { class: 'CommandNotFound', desc } } : volumesOf(guest),
  )
}
