/** Reads what dpkg or apk has installed, upgraded and removed. A guest can write anything there. */
import { minutes } from '../../base/clock.ts'
import { unreadable } from '../probes/command.ts'
import type { PackageChange, PackageRun } from './types.ts'

const MOST_LINES = 500
/** Lines that are closer together belong to one run of apt. */
export const RUN_GAP_MS = minutes(2)
/** A smaller difference of the clocks is the time that the command took. */
const LEAST_SKEW_MS = minutes(1)

/**
 * Prints the log of apk in the words of dpkg. Since version 3, apk logs each command with its time in
 * UTC, then lines such as `( 2/11) Upgrading nginx@edge (1.28.0-r3 -> 1.28.1-r0)` (src/print.c, src/commit.c).
 */
const apkScript = (log: string): string => `lines=$(tail -c 2000000 ${log} | awk '
  /. at [0-9-]+ [0-9:]+$/ { at = $(NF - 1) " " $NF }
  at && sub(/^[(] *[0-9]+.[0-9]+[)] /, "") {
    gsub(/[()]|@[^ ]*/, "")
    if ($1 == "Installing") print at, "install", $2, "<none>", $3
    if ($1 == "Purging") print at, "remove", $2, $3, "<none>"
    if ($1 ~ /^(Up|Down)grading$/) print at, "upgrade", $2, $3, $5
  }' | tail -n ${MOST_LINES} | cut -c 1-250)
printf '%s\\n' "$lines"
printf '%s\\n' "$lines" | cut -c 1-19 | uniq | while read -r at; do date -u -d "$at" '+%F %T = %s'; done 2>/dev/null`

/**
 * dpkg logs local times without a zone, so `date` of the same machine converts them: it knows the
 * daylight saving time of each day.
 */
export const dpkgScript = (folder = '/var/log'): string => `export LC_ALL=C
lines=$(for log in ${folder}/dpkg.log.1 ${folder}/dpkg.log; do [ -f "$log" ] && tail -c 2000000 "$log"; done |
  grep -aE '^[0-9: -]{19} (install|upgrade|remove) ' | tail -n ${MOST_LINES} | cut -c 1-250)
if [ -n "$lines" ]; then
  printf '%s\\n' "$lines"
  printf '%s\\n' "$lines" | cut -c 1-19 | uniq | date -f - '+%F %T = %s' 2>/dev/null
elif [ -f ${folder}/apk.log ]; then
${apkScript(`${folder}/apk.log`)}
fi
date '+now %s'`

const TIME = /^(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d) = (\d{1,11})$/gm
/** Names and versions as in Debian Policy 5.6.1 and 5.6.12; apk adds capitals and `_`. */
const LINE =
  /^(.{19}) (install|upgrade|remove) (\w[\w+.-]{0,79})(?::[a-z0-9-]+)? (<none>|[\w.+:~-]{1,64}) (<none>|[\w.+:~-]{1,64})$/gm

/** The oldest first, with times of our own clock. Throws `failed` if the output is incomplete. */
export const parseDpkg = (output: string, now: number): PackageRun[] => {
  const theirNow = /(?:^|\n)now (\d{1,11})\n$/.exec(output)?.[1]
  if (!theirNow) throw unreadable('dpkg.log')
  const difference = now - Number(theirNow) * 1000
  const skew = Math.abs(difference) < LEAST_SKEW_MS ? 0 : difference
  const times = new Map(
    [...output.matchAll(TIME)].map(([, local, at]) => [local, Number(at) * 1000 + skew]),
  )
  const runs: PackageRun[] = []
  for (const [, local, verb, name = '', from, to] of [...output.matchAll(LINE)].slice(
    -MOST_LINES,
  )) {
    const at = times.get(local)
    if (at === undefined || at > now + LEAST_SKEW_MS) continue
    // An installation names a former version if its configuration files were left.
    const item: PackageChange = {
      name,
      at,
      ...(verb !== 'install' && { before: from }),
      ...(verb !== 'remove' && { after: to }),
    }
    const run = runs.at(-1)
    if (run && at >= run.latest && at - run.latest < RUN_GAP_MS) {
      run.latest = at
      run.items.push(item)
    } else runs.push({ earliest: at, latest: at, items: [item] })
  }
  return runs
}
