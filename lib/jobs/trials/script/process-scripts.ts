/** Runs a script so that all its processes can be found again, and ends them. `$name` is that of its run. */

export const MOST_OUTPUT_BYTES = 8000
export const TIMED_OUT = 'late'

/**
 * A process of the script has the mark in its environment, lives in the script's control group, or belongs to its session.
 * The number of that session lies in /run, because another process may have it after a boot.
 * `end_script` first deletes the file, because a script that is just being started has no process yet.
 */
export const END_PROCESSES = `list_own() (
  set +f
  { grep -l "jarvis-script-$name" /proc/[0-9]*/environ /proc/[0-9]*/cgroup | cut -d/ -f3
    cat /proc/[0-9]*/stat | awk -v session="$(cat "/run/jarvis-script-$name")" '{ pid = $1; sub(/.*[)] /, "") }
      session != "" && $4 == session && $1 != "Z" { print pid }'
  } | sort -u
)
end_processes() {
  for signal in TERM TERM KILL KILL KILL KILL KILL KILL KILL KILL; do
    own=$(list_own)
    [ -n "$own" ] || { rm -f "/run/jarvis-script-$name"; return 0; }
    kill -s $signal $own
    sleep 1
  done
  return 1
}
end_script() { rm -f "$folder/script.waiting" "$folder/script.sh"; end_processes; }`

/** What `docker exec` starts outlives its client, so this stand-in for Docker gives it the mark. A lasting container gets none. */
const MARK_IN_DOCKER = `#!/bin/sh
case " $* " in *' --rm '*) passing=run; esac
for word; do
  shift; set -- "$@" "$word"
  [ -z "$verb" ] || continue
  case $word in exec|run) verb=$word ;; *) continue; esac
  case $verb in exec|"$passing") set -- "$@" -e "JARVIS_SCRIPT=$JARVIS_SCRIPT"; esac
done
exec "$JARVIS_DOCKER" "$@"`

/** `run_script SECONDS` prints `code CODE` and the end of the output. The file is used up, so it never runs twice. */
export const RUN_SCRIPT = `${END_PROCESSES}
run_script() {
  cd "$folder" && mv script.waiting script.sh && mkdir bin && mkfifo pipe || refuse script-gone "$folder"
  export JARVIS_DOCKER; JARVIS_DOCKER=$(command -v docker) && cat >bin/docker <<'JARVIS_DOCKER' && chmod 700 bin/docker
${MARK_IN_DOCKER}
JARVIS_DOCKER
  scope=; ! systemd-run -q --scope true || scope="systemd-run -q --scope --unit jarvis-script-$name"
  shell=$(command -v bash || echo sh)
  tail -c ${MOST_OUTPUT_BYTES} <pipe | base64 | tr -d '\\n' >"$dir/output" &
  reader=$!
  cd /
  umask 022
  JARVIS_SCRIPT=jarvis-script-$name PATH=$folder/bin:$PATH HOME=/root LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive \\
    setsid $scope "$shell" -e "$folder/script.sh" </dev/null >"$folder/pipe" 2>&1 &
  script=$!
  echo "$script" >"/run/jarvis-script-$name"
  left=$(($1 * 2))
  while kill -0 "$script" && [ $((left -= 1)) -ge 0 ]; do sleep 0.5; done
  end_processes || refuse still-runs "$name"
  wait "$script"; code=$?
  [ "$left" -ge 0 ] || code=${TIMED_OUT}
  # A process that has shed all three marks could hold the pipe for good.
  for _ in 1 2 3 4 5 6 7 8 9 10; do kill -0 "$reader" && sleep 0.2; done
  echo "code $code"
  echo "output $(cat "$dir/output")"
}`
