import { matches, plainName, probeCommand, unreadable } from '../command.ts'

export type Samba = {
  /** Shares that anybody may write to without a password. */
  openShares: string[]
  /** Errors that smbd has logged today. */
  errors: number
}

/** `testparm` prints only what differs from `[global]`, and there from: no guests, read only. */
const isOpen = (settings: string) =>
  /^\s*guest ok = (\w+)$/m.exec(settings)?.[1] === 'Yes' &&
  /^\s*read only = (\w+)$/m.exec(settings)?.[1] === 'No'

/** Level 0 is an error, except the greeting at the start of the program. */
const errorsOn = (day: string, log: string) =>
  matches(log, new RegExp(`^\\[${day} [\\d:.]+, +0\\] (?!.*\\(main\\)$)`, 'gm')).length

export const samba = probeCommand<Samba>({
  program: 'testparm',
  script: `command -v smbd >/dev/null || exit 0
testparm -s || exit 3
echo "== $(date +%Y/%m/%d)"
tail -qn 1000 /var/log/samba/log.smbd || true`,
  parse(output) {
    const [settings = '', log = ''] = output.split(/^== /m)
    const [global = '', ...shares] = settings.split(/^(?=\[)/m).filter((s) => s.startsWith('['))
    if (output !== '' && !(global.startsWith('[global]') && /^\d{4}\/\d\d\/\d\d\n/.test(log)))
      throw unreadable('testparm')
    return {
      openShares: shares
        .filter((share) => isOpen(share + global))
        .map((s) => plainName(s.slice(1, s.indexOf(']')))),
      errors: errorsOn(log.slice(0, 10), log),
    }
  },
})
