/** Result of a check. */
import { toAppError } from '../../../base/errors.ts'

export type DoctorFinding = {
  name: string
  /** Set if there are several sites: the id of the one that was checked. */
  site?: string
  /** `warn`: it works, but not completely or not for long. */
  state: 'ok' | 'warn' | 'bad'
  text: string
  /** The command or step that fixes it. */
  mend?: string | undefined
  /** The token lacks a privilege to check this. */
  refused?: true
  /** It quotes the owner's files, so a bug report leaves out its text. */
  isPrivate?: true
}

export const ok = (name: string, text: string): DoctorFinding => ({ name, state: 'ok', text })
export const warn = (name: string, text: string, mend?: string): DoctorFinding => ({
  name,
  state: 'warn',
  text,
  mend,
})
export const bad = (name: string, text: string, mend?: string): DoctorFinding => ({
  name,
  state: 'bad',
  text,
  mend,
})

/** Runs a check and turns a thrown error into a finding, so that the other checks still run. */
export const checked = async (
  name: string,
  check: () => DoctorFinding | DoctorFinding[] | Promise<DoctorFinding | DoctorFinding[]>,
): Promise<DoctorFinding[]> => {
  try {
    return [await check()].flat()
  } catch (thrown) {
    const { kind, message, next } = toAppError(thrown)
    return [
      { ...bad(name, message, next), ...(kind === 'forbidden' && { refused: true as const }) },
    ]
  }
}
