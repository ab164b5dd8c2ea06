/** Starts a process in a machine so that it outlives the connection and Jarvis, and finds it again. */

/**
 * `$dir` is the folder of the run, and holds its `pid`. The command of `detach` must name that folder, because another
 * process may have the same number later. `await_pid SECONDS` fails if the run has not begun by then.
 */
export const DETACH = `detach() { setsid "$@" </dev/null >/dev/null 2>&1 & }
await_pid() { tries=0; until [ -s "$dir/pid" ]; do [ $((tries += 1)) -le $(($1 * 10)) ] || return; sleep 0.1; done; }
is_running() { pid=$(cat "$dir/pid") && tr '\\000' ' ' <"/proc/$pid/cmdline" | grep -qF -e "$dir/" -e "$dir "; } 2>/dev/null`
