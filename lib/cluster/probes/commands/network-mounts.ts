import { plainName, probeCommand } from '../command.ts'

export type NetworkMount = {
  state: 'ok' | 'stale' | 'hangs'
  /** Address or name of the server. */
  server: string
  path: string
}

/** Where mounts are listed; spaces in paths are written as `\040`. */
const LIST = '/proc/mounts'

/**
 * Asks each NFS and SMB share for its state. A share whose server is gone answers never, so each gets
 * three seconds; NFS lets go of a process that is killed.
 */
export const networkMounts = probeCommand<NetworkMount[]>({
  program: 'stat',
  lines: /^(?:ok|stale|hangs) \S+ \S+$/,
  script: `while read -r from at type rest; do
  case $type in nfs|nfs4|cifs) ;; *) continue ;; esac
  timeout -s KILL 3 stat -f "$(printf %b "$at")" >/dev/null 2>&1
  case $? in 0) state=ok ;; 124|137) state=hangs ;; 1) state=stale ;; *) exit 3 ;; esac
  printf "%s %s %s\\n" "$state" "$from" "$at"
done <${LIST}`,
  parse: (output) =>
    [...output.matchAll(/^(ok|stale|hangs) (\S+) (\S+)$/gm)].map(
      ([, state, from = '', at = '']) => ({
        state: state as NetworkMount['state'],
        server: plainName(serverIn(from)),
        path: plainName(at),
      }),
    ),
})

/** `nas:/export/tank`, `[fd00::2]:/tank`, `//nas/share`. */
const serverIn = (from: string) =>
  /^\/\/([^/]+)/.exec(from)?.[1] ?? /^\[([^\]]+)\]/.exec(from)?.[1] ?? from.split(':')[0]!
