/** Reads which units belong to packages that dpkg has just upgraded, and when units were stopped. */
import type { Upgrades } from './types.ts'

/**
 * Prints `upgraded UNIT FROM UNTIL` and `stopped UNIT AT`, in seconds since 1970. The lists of files are read
 * directly, because `dpkg-query -S` would load those of all packages.
 */
export const UPGRADES = `upgrades() {
  [ -n "$(find /var/log/dpkg.log -mtime -1)" ] || return 0
  tail -n 5000 /var/log/dpkg.log | awk -v since="$(date -d yesterday +%F)" '
    $1 < since { next }
    $3 == "upgrade" { from[$4] = until[$4] = $1 "T" $2; isOpen[$4] = 1 }
    $3 == "status" && isOpen[$5] { until[$5] = $1 "T" $2; isOpen[$5] = $4 != "installed" }
    END {
      for (package in from) {
        list = "/var/lib/dpkg/info/" package ".list"
        if ((getline file < list) < 0) sub(/:.*/, ".list", list)
        for (n = 0; n < 10 && (getline file < list) > 0;)
          if (sub(/.*systemd.system./, "", file) && file ~ /^[A-Za-z0-9_@.-]*[.]service$/ && ++n) print file, from[package], until[package]
        close(list)
      }
    }' | head -n 200 | while read -r unit from until; do
    [ "$span" = "$from$until" ] || times="$(date -d "$from" +%s) $(date -d "$until" +%s)"
    span=$from$until
    echo "upgraded $unit $times"
  done | grep . || return 0
  for unit in docker.service $(printf '%s\\n' $suspects | sed -n 's/^unit://p'); do
    at=$(TZ=UTC $limit systemctl show --value --property=ActiveExitTimestamp -- "$unit") || break
    [ -z "$at" ] || echo "stopped $unit $(date -d "$at" +%s)"
  done
}`

export const parseUpgrades = (
  text: string,
  toOwnTime: (ms: number) => number | undefined,
): Upgrades => {
  const toTime = (unix = ''): number => toOwnTime(Number(unix) * 1000) ?? 0
  const upgraded = [...text.matchAll(/^upgraded (\S{1,128}) (\d{1,11}) (\d{1,11})$/gm)]
  const stopped = [...text.matchAll(/^stopped (\S{1,128}) (\d{1,11})$/gm)]
  return {
    units: upgraded.map(([, name = '', from, until]) => ({
      name,
      from: toTime(from),
      until: toTime(until),
    })),
    stops: stopped.map(([, name = '', at]) => ({ name, at: toTime(at) })),
  }
}
