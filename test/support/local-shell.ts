/** Runs the commands of an environment on this machine, in a home folder of its own; for tests without sshd. */
import { spawn } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ExecResult } from '../../lib/cluster/ssh/exec.ts'
import type { Ssh } from '../../lib/cluster/ssh/ssh.ts'

export type LocalShell = {
  exec: Ssh['exec']
  home: string
  /** Installs a program for its user. */
  install(name: string, script: string): void
  close(): void
}

export const createLocalShell = (): LocalShell => {
  const home = mkdtempSync(join(tmpdir(), 'jarvis-home-'))
  const bin = join(home, '.local/bin')
  mkdirSync(bin, { recursive: true })
  const env = { HOME: home, PATH: '/usr/bin:/bin', LANG: 'C.UTF-8' }
  const exec: Ssh['exec'] = (_, command, { input, timeoutMs = 30_000, signal } = {}) =>
    new Promise((resolve) => {
      const words = typeof command === 'string' ? ['sh', '-c', command] : command
      const child = spawn(words[0]!, words.slice(1), { env, cwd: home, timeout: timeoutMs })
      const out: Buffer[] = []
      const err: Buffer[] = []
      child.stdout.on('data', (chunk: Buffer) => out.push(chunk))
      child.stderr.on('data', (chunk: Buffer) => err.push(chunk))
      child.stdin.on('error', () => {})
      signal?.addEventListener('abort', () => child.kill('SIGKILL'), { once: true })
      child.on('close', (code, killed) => {
        const bytes = Buffer.concat(out)
        const result: ExecResult = {
          stdout: bytes.toString(),
          stderr: Buffer.concat(err).toString(),
          bytes,
          code,
          signal: killed,
          timedOut: false,
          cancelled: signal?.aborted === true,
          truncated: false,
          lost: false,
          durationMs: 0,
        }
        resolve(result)
      })
      child.stdin.end(input)
    })
  return {
    exec,
    home,
    install(name, script) {
      // A shell that runs the old script still reads from its file.
      rmSync(join(bin, name), { force: true })
      writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`)
      chmodSync(join(bin, name), 0o755)
    },
    close: () => rmSync(home, { recursive: true, force: true }),
  }
}
