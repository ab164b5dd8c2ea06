/** Keeps the file of each package that a service uses, because many repositories serve only the newest version. */

import type { InstalledVersion } from '../../../cluster/changes/working-version.ts'
import { RUN_IN } from '../scripts.ts'
import type { VersionKeeper } from '../types.ts'

/**
 * Builds a package from its installed files. A configuration file that the owner has edited is left out: dpkg would
 * take it for the package's own, and replace it unasked at the next upgrade. So is a file that another package has diverted.
 */
const REPACK = `repack() (
  umask 022; mkdir -p root/DEBIAN && chmod 755 root root/DEBIAN || exit
  dpkg-query -W -f '\${Conffiles}\\n' "$1" | while read -r path sum flag; do
    [ -z "$flag" ] && [ -f "$path" ] && [ "$(md5sum <"$path")" = "$sum  -" ] && echo "$path" >>root/DEBIAN/conffiles || echo "$path"
  done >edited
  dpkg-query -L "$1" >listed && ! grep -qE '^(locally )?diverted .*: /(usr|opt)/' listed || exit
  grep '^/..' listed | grep -vxFf edited | grep -vxE '/(s?bin|lib(64)?)' | cut -c2- |
    tar -C / -c --no-recursion --ignore-failed-read --verbatim-files-from -T - 2>/dev/null | tar -C root -xp || exit
  for part in $(dpkg-query --control-list "$1" | grep -vx conffiles); do
    cp -p "$(dpkg-query --control-path "$1" "$part")" "root/DEBIAN/$part" || exit
  done
  dpkg-query -s "$1" | awk '/^[^ ]/ { skips = /^(Status|Conffiles|Config-Version):/ } !skips' >root/DEBIAN/control &&
    TMPDIR=$PWD dpkg-deb -Zgzip -z1 -b root package.deb >/dev/null
)`

/** Both functions take the name and the version of a package. A guest without a way out waits for only one download in a run. */
const FUNCTIONS = `${REPACK}
is_installed() { dpkg-query -W -f '\${db:Status-Status} \${Version}\\n' "$1" | grep -qxF "installed $2"; }
measure() { dpkg-query -W -f '\${Installed-Size}\\n' "$1" | awk '{ print $1 + 0; exit }'; }
download() {
  ! grep -qsE 'failure resolving|Could not (connect|resolve)|Unable to connect' ${RUN_IN}/errors &&
    timeout 300 apt-get -qq -o Acquire::Retries=0 -o Acquire::http::Timeout=10 -o APT::Sandbox::User=root download "$1=$2"
}
keep() {
  is_installed "$@" || return
  if download "$@"
  then find . -name '*.deb' -exec mv {} package.deb ';'
  else find . -name '*.deb' -delete; repack "$1" && rm -r root edited listed
  fi && [ -s package.deb ] && is_installed "$@"
}`

export const packageKeeper: VersionKeeper = {
  functions: FUNCTIONS,
  list({ services }) {
    const found = new Map<string, InstalledVersion>()
    for (const service of services)
      for (const { name, version, installedAt } of service.usedPackages ?? [])
        found.set(name, {
          kind: 'package',
          subject: name,
          id: `${name}_${version.replaceAll(':', '%3a')}`,
          label: version,
          services: [...(found.get(name)?.services ?? []), service.name],
          args: [name, version],
          installedAt,
        })
    return [...found.values()]
  },
}
