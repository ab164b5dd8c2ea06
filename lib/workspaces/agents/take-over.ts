/**
 * Passes a session to a person in a terminal. That is a run too, so that the session keeps one writer, and
 * budget and STOP still count. Its process only waits for the terminal, and ends with it.
 */
import { quoted } from './runner.ts'

/** Seconds that the run and the terminal wait for each other. */
const MEET_S = 120

/** The terminal's Claude Code would begin with a login dialogue, whatever login it is given. */
const SKIP_ONBOARDING = `grep -qs '"hasCompletedOnboarding": *true' ~/.claude.json ||
  sed -i '$ s/} *$/,"hasCompletedOnboarding":true}/' ~/.claude.json`

/** The process of the run. It leaves its variables and `args` in a script for the terminal. */
export const holderOf = (args: readonly string[]): string[] => {
  const script = `rm -f "$0"; echo $$ >"$0.pid"; cd "$PWD" && exec ${args.map(quoted).join(' ')}`
  const hold = `t="$JARVIS_RUN/terminal"; ${SKIP_ONBOARDING}
[ $# = 0 ] || mcp=' --mcp-config "$JARVIS_RUN/mcp"'
(umask 077; { export -p; printf '%s\\n' ${quoted(script)}"$mcp"; } >"$t.new") && mv "$t.new" "$t" || exit 1
trap 'rm -f "$t"; kill "$(cat "$t.pid")"; exit 130' INT TERM
i=0; until [ -s "$t.pid" ]; do
  [ $((i+=1)) -le ${MEET_S} ] || { rm -f "$t"; echo 'Nobody opened the terminal.' >&2; exit 1; }; sleep 1
done
while kill -0 "$(cat "$t.pid")" 2>/dev/null; do sleep 1; done`
  return ['sh', '-c', hold, 'take-over']
}

/** The command of the terminal. Further windows of it get a shell. */
export const terminalCommandOf = (run: number): string =>
  `sh -c ${quoted(`t=~/.jarvis/runs/${run}/terminal; i=0
until [ -e "$t" ] || [ -e "$t.pid" ] || [ $((i+=1)) -gt ${MEET_S} ]; do sleep 1; done
[ ! -e "$t" ] || exec env -i TERM="$TERM" sh "$t"; exec "$SHELL" -l`)}`
