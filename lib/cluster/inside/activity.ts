/** Reads from the processes of a guest whether somebody works in it. This is no part of the regular look. */
import { seconds } from '../../base/clock.ts'
import { guestScript } from '../machine.ts'

/** A package manager counts as hung once its newest process has run for this long. */
export const INSTALLS_S = 3600

/** The processes that copy versions have this variable. They use apt and dpkg, but install nothing. */
export const KEEPING_MARK = 'JARVIS_KEEPS_VERSIONS'

/** The kernel cuts the name of a process after 15 characters. */
const MANAGERS = 'dpkg|apt|apt-get|aptitude|unattended-upgr|apk|rpm|dnf|dnf5|yum|pacman|zypper'
const SHELLS = '(ba|da|a|z|k|c|tc|fi)?sh|nu'
/** These programs end by themselves, so they count also while they wait for a disk or a server. */
const COPIERS = 'cp|mv|dd|rsync|scp|tar|unzip|pg_restore|pg_dump|mysqldump|mariadb-dump|restic|borg'
/** These programs only show something, however busy that keeps them. */
const VIEWERS = '[a-z]*top|glances|tail|journalctl|watch|less|grep|tmux.*|screen'
/** Any other command is busy if it writes so many bytes within a second, or never sleeps. */
const BUSY_BYTES = 65_536

/**
 * `load` reads a process into `name` and `field`, which begins with the state (man proc_pid_stat). Ages are
 * counted from the start of awk, because lxcfs changes the uptime but not the start times.
 */
const PROCESSES = `function slurp(file,  line, all) {
  while ((getline line < file) > 0) all = all line "\\n"
  close(file); return all
}
function load(pid,  text) {
  name = text = slurp("/proc/" pid "/stat")
  sub(/^[^(]*[(]/, "", name); sub(/[)] .*/, "", name); sub(/.*[)] /, "", text)
  return split(text, field, " ") > 20 && field[1] != "Z"
}
function age() { return field[20] > ticks ? 0 : int((ticks - field[20]) / 100) }
function isNested(pid) {
  return slurp("/proc/" pid "/status") ~ /NSpid:\\t[0-9]+\\t/ || slurp("/proc/" pid "/cgroup") ~ /(docker|libpod).[0-9a-f][0-9a-f][0-9a-f]/
}
BEGIN { load("self"); ticks = field[20] }`

/** Prints `installing AGE` for each process that `$1` names. The idle daemon of unattended-upgrades has the name of its worker. */
export const INSTALLING = `installing() {
  grep -lsxE "$1" /proc/[0-9]*/comm | awk -F/ '${PROCESSES}
    !load($3) || isNested($3) || !system("grep -qs ${KEEPING_MARK} /proc/" $3 "/environ") { next }
    name != "unattended-upgr" || system("grep -qs upgrade-shutdown /proc/" $3 "/cmdline") { print "installing", age() }'
}`

/**
 * Prints `terminal IDLE busy|quiet` for each terminal that a person has used. Only input moves the access time of
 * a terminal, in steps of 8 s. That time is read through a process, because the terminal of `pct enter` may
 * have no name in the guest. A shell that opens by itself, as with autologin, counts from its first key.
 */
const TERMINALS = `terminals() {
  printf '%s\\n' /proc/[0-9]* | awk -F/ -v now="$(date +%s)" '${PROCESSES}
    function written(pid,  words) { split(slurp("/proc/" pid "/io"), words, " "); return words[4] }
    function lastInput(pid,  command, time) {
      command = "cd /proc/" pid "/fd && readlink 0 | grep -qE \\"/(pts/|tty|console|hvc)|^/[0-9]+$\\" && stat -Lc %X 0"
      command | getline time; close(command); return time + 0
    }
    $3 == 1 || !load($3) || field[5] == 0 || isNested($3) { next }
    {
      tty = field[5]
      if (!input[tty]) input[tty] = lastInput($3)
      if (age() > opened[tty]) opened[tty] = age()
      if (name ~ /^(${SHELLS})$/) hasShell[tty] = 1
      else if (name ~ /^(${COPIERS})$/ && field[1] != "T") busy[tty] = 1
      else if (name !~ /^(${VIEWERS}|login|su|sudo)$/) { on[$3] = tty; state[$3] = field[1]; bytes[$3] = written($3) }
      if (field[2] == 0 || (load(field[2]) && name ~ /^(sshd|dropbear)/)) isLogin[tty] = 1
    }
    END {
      for (tty in input)
        if (input[tty] && (isLogin[tty] || (hasShell[tty] && now - input[tty] < opened[tty] - 2))) used[tty] = 1
      for (pid in on) {
        if (!(on[pid] in used)) continue
        if (!slept++) system("sleep 1")
        if (load(pid) && ((state[pid] field[1]) ~ /^[RD][RD]$/ || written(pid) - bytes[pid] >= ${BUSY_BYTES})) busy[on[pid]] = 1
      }
      for (tty in used) print "terminal", now - input[tty], (busy[tty] ? "busy" : "quiet")
    }'
}`

/** mawk gives up if a process ends while it is read, so each part gets a second try. */
export const ACTIVITY = guestScript(
  'activity',
  `${INSTALLING}
${TERMINALS}
managers='${MANAGERS}'
{ installing "$managers" || installing "$managers"; } && { terminals || terminals; }`,
)

/** Times in ms since 1970. */
export type GuestActivity = {
  /** When the newest process of a package manager began. */
  installingSince: number | undefined
  /** `isBusy`: a command such as a copy runs in it. */
  terminals: { usedAt: number; isBusy: boolean }[]
}

export const parseActivity = (text: string, at: number): GuestActivity => {
  const ages = [...text.matchAll(/^installing (\d{1,10})$/gm)].map(([, age]) => Number(age))
  // A key may fall into the run of the script. A time far ahead stems from a clock that was set back.
  const rows = [...text.matchAll(/^terminal (-\d|\d{1,10}) (busy|quiet)$/gm)]
  return {
    installingSince: ages.length > 0 ? at - seconds(Math.min(...ages)) : undefined,
    terminals: rows.map(([, idle, state]) => ({
      usedAt: at - seconds(Math.max(0, Number(idle))),
      isBusy: state === 'busy',
    })),
  }
}
