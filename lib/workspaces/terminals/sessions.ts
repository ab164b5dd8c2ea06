/** The shell behind a terminal: a tmux session on its host, or without tmux a PTY of this server. */

import type { Clock } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { clean } from '../../base/log.ts'
import type { Ssh } from '../../cluster/ssh/ssh.ts'
import type { TerminalControl } from './protocol.ts'
import { openServerPty, type ServerPty } from './server-pty.ts'
import type { Terminal } from './store.ts'
import * as tmux from './tmux.ts'
import type { Size } from './viewer-types.ts'

export const whyEnded = {
  gone: 'Its guest is gone.',
  exit: 'The program in this terminal has ended.',
  lost: 'The connection to its host was lost, and the host has no tmux to keep the session.',
  alone: 'It was closed after 30 minutes without a viewer, because its host has no tmux.',
}

export type TerminalSessions = ReturnType<typeof createSessions>

/** All methods that reach a host throw like `ssh.exec`. */
export const createSessions = ({ ssh, clock }: { ssh: Ssh; clock: Clock }) => {
  const serverPtys = new Map<string, Promise<ServerPty>>()

  /**
   * Makes sure that the session exists. `had`: it existed; `made`: it was created; `kept`: the host
   * has no tmux, so this server keeps the PTY.
   */
  const prepare = async (row: Terminal, size: Size): Promise<'kept' | 'had' | 'made'> => {
    if (serverPtys.has(row.id)) return 'kept'
    const script = tmux.prepare(row.id, { ...size, command: row.command })
    const { stdout, stderr, lost } = await ssh.exec(row.host, script)
    const found = tmux.preparedFrom(stdout)
    if (found === 'none') return 'kept'
    if (found) return found
    throw new AppError('failed', `${row.host} did not open a terminal.`, {
      next: lost
        ? 'The connection was lost. Try again.'
        : `Its error: ${clean(stderr).slice(0, 200)}`,
    })
  }

  const endOnHost = async ({ id, host }: Terminal) => {
    // A host that was removed from the configuration cannot be reached; end the terminal anyway.
    if (!ssh.hosts().some(({ name }) => name === host)) return
    const { lost, timedOut } = await ssh.exec(host, tmux.endSession(id))
    if (lost || timedOut)
      throw new AppError('unreachable', `${host} did not confirm that the terminal has ended.`, {
        next: 'Try again.',
      })
  }
  const serverPtyFor = (
    row: Terminal,
    size: Size,
    onEnd: (why: string) => void,
  ): Promise<ServerPty> => {
    const before = serverPtys.get(row.id)
    if (before) return before
    const made = openServerPty({
      ssh,
      clock,
      terminal: row,
      size,
      onEnd(why) {
        serverPtys.delete(row.id)
        onEnd(whyEnded[why])
      },
    })
    serverPtys.set(row.id, made)
    made.catch(() => serverPtys.delete(row.id))
    return made
  }

  return {
    prepare,
    endOnHost,
    serverPtyFor,
    /** Opens, selects, renames or closes a window. Returns all windows; undefined without tmux. */
    async control(row: Terminal, viewerId: string, control: TerminalControl) {
      if (serverPtys.has(row.id)) return undefined
      const script = scriptFor(control, row, viewerId)
      const windows = tmux.listWindows(tmux.viewerOf(row.id, viewerId))
      const { stdout } = await ssh.exec(row.host, script ? `${script}\n${windows}` : windows)
      return tmux.windowsFrom(stdout)
    },
    async end(row: Terminal) {
      const own = await serverPtys.get(row.id)?.catch(() => undefined)
      if (own) {
        serverPtys.delete(row.id)
        own.close()
      } else if (row.way === 'tmux') await endOnHost(row)
    },
    async text(row: Terminal, lines: number) {
      const own = await serverPtys.get(row.id)
      if (own) return own.text(lines)
      if (row.way === undefined) return ''
      const { stdout, code } = await ssh.exec(row.host, tmux.capture(row.id, lines))
      if (code !== 0)
        throw new AppError('conflict', `The shell on ${row.host} no longer exists.`, {
          next: 'Open the terminal to start a new one.',
        })
      return stdout.replace(/(?<!\n)\n+$/, '')
    },
    close() {
      for (const [id, one] of serverPtys) {
        serverPtys.delete(id)
        one.then((own) => own.close()).catch(() => {})
      }
    },
  }
}

const scriptFor = (
  control: TerminalControl,
  row: Terminal,
  viewerId: string,
): string | undefined => {
  if (control.do === 'new') return tmux.newWindow(row.id, viewerId, row.command)
  if (control.do === 'select') return tmux.selectWindow(row.id, viewerId, control.id)
  if (control.do === 'rename') return tmux.renameWindow(row.id, control.id, control.name)
  if (control.do === 'find') return tmux.findWords(row.id, viewerId, control.name)
  if (control.do === 'close') return tmux.closeWindow(row.id, control.id)
  return undefined
}
