/** Starts the real llama-server on loopback. The settings are in docs/development/live-tests.md. */
import { spawn } from 'node:child_process'
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { freePort } from '../sshd/servers.ts'

/** Small, under the Apache licence, and its chat template has tool calls. */
const DEFAULT_MODEL = 'Qwen/Qwen2.5-0.5B-Instruct-GGUF'
const { LLAMA_SERVER = 'llama-server', MODEL = DEFAULT_MODEL, CHAT_TEMPLATE, THREADS } = process.env

const modelArguments = (): string[] => {
  if (!existsSync(MODEL)) {
    if (/^\w[\w.-]*\/[\w.:-]+$/.test(MODEL) && !MODEL.endsWith('.gguf')) return ['-hf', MODEL]
    throw new Error(
      `MODEL: ${MODEL} is neither a file, a folder nor a name such as ${DEFAULT_MODEL}.`,
    )
  }
  if (!statSync(MODEL).isDirectory()) return ['-m', MODEL]
  const file = readdirSync(MODEL)
    .sort()
    .find((name) => name.endsWith('.gguf'))
  if (!file) throw new Error(`MODEL: ${MODEL} has no .gguf file.`)
  return ['-m', join(MODEL, file)]
}

/** Resolves when the model is loaded. Throws with the end of the server's log if it cannot start. */
export const startLlamaServer = async (window: number) => {
  const port = await freePort('127.0.0.1')
  const args = [
    ...modelArguments(),
    // Without a second cache in RAM, the counts depend on the previous request alone.
    ...`--host 127.0.0.1 --port ${port} --jinja -c ${window} -np 1 -b 512 --cache-ram 0`.split(' '),
    ...(CHAT_TEMPLATE ? ['--chat-template-file', CHAT_TEMPLATE] : []),
    ...(THREADS ? ['-t', THREADS] : []),
  ]
  const child = spawn(LLAMA_SERVER, args, { stdio: ['ignore', 'ignore', 'pipe'] })
  process.once('exit', () => child.kill('SIGKILL'))
  let log = ''
  let failure: string | undefined
  child.stderr.on('data', (text) => {
    log = `${log}${text}`.slice(-1500)
  })
  child.on('error', ({ message }) => {
    failure = `Cannot start llama-server (${message}). Put it on PATH, or set LLAMA_SERVER.`
  })
  child.on('close', () => {
    failure ??= `llama-server ended before it had loaded ${MODEL}:\n${log}`
  })
  const url = `http://127.0.0.1:${port}`
  while (!(await fetch(`${url}/health`).catch(() => undefined))?.ok) {
    if (failure) throw new Error(failure)
    await setTimeout(250)
  }
  return { url, model: MODEL, signal: (name: NodeJS.Signals) => void child.kill(name) }
}
