/** For readings of health, where a missing value must not pass for a good one. */
import { AppError, toAppError } from '../../base/errors.ts'
import { type ProxmoxRow, row } from './decode.ts'

export const needed = <T>(value: T | undefined, name: string): T => {
  if (value !== undefined) return value
  throw new AppError('failed', `Could not read the answer of Proxmox: it has no ${name}.`)
}

export const objectOf = (data: unknown): ProxmoxRow =>
  needed(row(data) === data ? row(data) : undefined, 'object')

export const listOf = (data: unknown): ProxmoxRow[] =>
  needed(Array.isArray(data) ? data : undefined, 'list').map(objectOf)

/** Proxmox answers with an error where a program is not installed. */
export const unlessMissing = async <T>(
  missing: RegExp,
  value: T,
  call: () => Promise<T>,
): Promise<T> => {
  try {
    return await call()
  } catch (error) {
    if (missing.test(toAppError(error).message)) return value
    throw error
  }
}
