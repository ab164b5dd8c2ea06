/** Where configuration and data lie. Reads no file, so that commands that only ask the server start fast. */
import { accessSync, constants, lstatSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, isAbsolute, join, resolve } from 'node:path'
import { AppError } from '../errors.ts'
import type { Config, LoadOptions, ProcessVariables } from './config.ts'

/** Throws `invalid` if a configuration is named but missing. */
export const locate = ({
  root,
  env,
  cwd = root,
}: LoadOptions): Pick<Config, 'mode' | 'file' | 'data'> => {
  if (inContainer(env) && env.JARVIS_DATA) requireOwnMount(resolve(cwd, env.JARVIS_DATA))
  const { config, data } = placesOf({ root, env, cwd })
  const { mode, file } = chooseMode(env, config, data)
  if (mode === 'setup' && isDemoChosen(config, data))
    return { mode: 'lab', data: join(data, 'lab') }
  return { mode, file, data: mode === 'lab' ? join(data, 'lab') : data }
}

/** Docker creates the folder of a bind mount for root, and only the host can change its owner. */
const requireOwnMount = (data: string): void => {
  try {
    accessSync(data, constants.R_OK | constants.W_OK | constants.X_OK)
    accessSync(join(data, 'jarvis.db'), constants.R_OK | constants.W_OK)
  } catch (cause) {
    const { code, path } = cause as NodeJS.ErrnoException
    if (code !== 'EACCES') return
    const owner = `${process.getuid?.()}:${process.getgid?.()}`
    throw new AppError('forbidden', `Jarvis runs as user ${owner}, who may not write to ${path}.`, {
      cause,
      next: `On the host, run this for the folder that is mounted at ${data}: sudo chown -R ${owner} FOLDER`,
    })
  }
}

/** This file exists while the owner tries the demo from the set-up. It holds the name of that account. */
export const demoChoiceFile = (data: string): string => join(data, 'demo-chosen')

/** A bind mount may leave an empty file in the place of a configuration. */
export const isBlank = (file: string): boolean => !lstatSync(file, { throwIfNoEntry: false })?.size

/** A configuration outranks the choice, so that the demo never takes the place of a watched cluster. */
const isDemoChosen = (file: string, data: string): boolean =>
  exists(demoChoiceFile(data)) && isBlank(file) && !exists(lastValidFile(data))

/** The copy of the configuration with which a service or container has last started. */
export const lastValidFile = (data: string): string => join(data, 'jarvis.yaml.last-valid')

/** An installed package, which npm replaces as a whole, as opposed to a checkout. */
export const isPackage = (root: string): boolean =>
  exists(join(root, 'dist/jarvis.js')) && !exists(join(root, 'jarvis.ts'))

/**
 * The configuration file and the data folder, whether they exist or not: as the environment names them,
 * else beside a checkout, else in the user's folders (XDG Base Directory Specification 0.8).
 */
export const placesOf = ({ root, env, cwd = root }: LoadOptions) => {
  const place = (named: string | undefined, name: string, usual: () => string): string => {
    if (named) return resolve(cwd, named)
    return !isPackage(root) || exists(join(root, name)) ? join(root, name) : usual()
  }
  const xdg = (named: string | undefined, usual: string) =>
    join(named && isAbsolute(named) ? named : join(env.HOME || homedir(), usual), 'jarvis')
  const config = place(env.JARVIS_CONFIG, 'jarvis.yaml', () =>
    join(xdg(env.XDG_CONFIG_HOME, '.config'), 'jarvis.yaml'),
  )
  const short = config.replace(/\.yaml$/, '.yml')
  return {
    config: !exists(config) && exists(short) ? short : config,
    data: place(env.JARVIS_DATA, 'data', () => xdg(env.XDG_DATA_HOME, '.local/share')),
  }
}

/** Decides between a real cluster, demo mode and set-up. */
const chooseMode = (
  env: ProcessVariables,
  file: string,
  data: string,
): { mode: Config['mode']; file?: string } => {
  if (env.JARVIS_SETUP === '1') return { mode: 'setup', file }
  if (env.JARVIS_LAB === '1') return { mode: 'lab' }
  if (exists(file) || exists(lastValidFile(data))) return { mode: 'real', file }
  // A file that is missing outside of the volume points to a forgotten mount, not to a first start.
  if (inContainer(env) && dirname(file) === data) return { mode: 'setup', file }
  if (env.JARVIS_CONFIG || inContainer(env))
    throw new AppError('invalid', `There is no configuration at ${file}.`, {
      next: 'Create one with jarvis setup, or in the browser with JARVIS_SETUP=1. To try a simulated cluster first, use JARVIS_LAB=1.',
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
export const inContainer = (env: ProcessVariables) => env.JARVIS_CONTAINER === '1'
