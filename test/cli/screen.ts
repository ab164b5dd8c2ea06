/** Runs the real program in a tmux pane and reads its screen as a person sees it. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { until } from '../support/until.ts'
import { root } from './driver.ts'

const exec = promisify(execFile)

/**
 * Shows the exit code, and keeps the screen until it is closed. tmux 3.3a sometimes misses that a
 * program has ended, so `remain-on-exit` will not do.
 */
const SCRIPT = '"$@"; echo "exit code $?"; exec cat'

export type Screen = Awaited<ReturnType<typeof openScreen>>

/** Runs `jarvis ARGV` in a tmux server of its own, whose socket lies in `folder`. */
export const openScreen = async (folder: string, argv: string[], env: Record<string, string>) => {
  const tmux = async (...words: string[]): Promise<string> => {
    const { stdout } = await exec('tmux', ['-u', '-S', join(folder, 'tmux'), ...words], {
      env: { PATH: process.env.PATH ?? '', HOME: folder, ...env },
    })
    return stdout
  }
  const program = [process.execPath, join(root, 'jarvis'), ...argv]
  const size = ['-x', '100', '-y', '50']
  await tmux('-f', '/dev/null', 'new-session', '-d', ...size, 'sh', '-c', SCRIPT, 'sh', ...program)
  /** Joins lines that the terminal has wrapped, and leaves out empty ones at the end. */
  const text = async () => (await tmux('capture-pane', '-p', '-J')).trimEnd()
  return {
    /** Resolves with the screen once it matches; rejects after the limit. */
    async waitFor(pattern: RegExp): Promise<string> {
      let shown = ''
      const isShown = async () => {
        shown = await text()
        return pattern.test(shown)
      }
      await until(isShown).catch((cause) => {
        throw new Error(`The screen never showed ${pattern}:\n${shown}`, { cause })
      })
      return shown
    },
    /** Types the words and presses Enter. */
    async answer(words: string): Promise<void> {
      if (words !== '') await tmux('send-keys', '-l', words)
      await tmux('send-keys', 'Enter')
    },
    /** A key by its name in tmux: `C-c`. */
    press: (key: string) => tmux('send-keys', key),
    close: () => tmux('kill-server'),
  }
}
