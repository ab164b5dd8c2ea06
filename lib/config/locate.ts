/** Where configuration and data lie. Reads no file, so that commands that only ask the server start fast. */
import { lstatSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { AppError } from '../base/errors.ts'
import type { Config, Environment, LoadOptions } from './config.ts'

/** Throws `invalid` if a configuration is named but missing. */
export const locate = ({
  root,
  env,
  cwd = root,
}: LoadOptions): Pick<Config, 'mode' | 'file' | 'data'> => {
  const pathFrom = (value: string | undefined, fallback: string) =>
    value ? resolve(cwd, value) : join(root, fallback)
  const { mode, file } = chooseMode(env, pathFrom(env.JARVIS_CONFIG, 'jarvis.yaml'))
  const data = pathFrom(env.JARVIS_DATA, 'data')
  return { mode, file, data: mode === 'lab' ? join(data, 'lab') : data }
}

/** Decides between a real cluster, demo mode and set-up. */
const chooseMode = (env: Environment, file: string): { mode: Config['mode']; file?: string } => {
  if (env.JARVIS_SETUP === '1') return { mode: 'setup', file }
  if (env.JARVIS_LAB === '1') return { mode: 'lab' }
  if (exists(file)) return { mode: 'real', file }
  if (env.JARVIS_CONFIG || inContainer(env))
    throw new AppError('invalid', `There is no configuration at ${file}.`, {
      next: 'Create one with ./jarvis setup, or in the browser with JARVIS_SETUP=1. To try a simulated cluster first, use JARVIS_LAB=1.',
    })
  return { mode: 'lab' }
}

/**
 * A broken link counts as existing: somebody wanted a configuration, so demo mode would be wrong.
 */
export const exists = (file: string) => lstatSync(file, { throwIfNoEntry: false }) !== undefined

/**
 * Set by our image (Containerfile). Other signs such as `/.dockerenv` also exist in development
 * containers, where demo mode is right.
 */
export const inContainer = (env: Environment) => env.JARVIS_CONTAINER === '1'
