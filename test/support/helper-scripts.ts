/** A repository with the conventions of community-scripts, and a curl that knows only one commit of it. */
export const REF = 'a'.repeat(40)
/** The one commit of their library. */
export const CORE_REF = 'c'.repeat(40)

const RAW = 'https://raw.githubusercontent.com/community-scripts/ProxmoxVE'
const CORE = 'https://raw.githubusercontent.com/community-scripts/core'

/** Files below `folder`, whose `bin` must come first in PATH. */
export const playedRepository = (folder: string) => {
  const download = `#!/bin/sh\nfor url; do :; done\nurl=\${url#${CORE}/${CORE_REF}/}\nexec cat "${folder}/\${url#${RAW}/${REF}/}"`
  return Object.entries({
    'bin/curl': download,
    'bin/wget': download,
    'misc/install.func': `set -eu; source <(curl -fsSL ${RAW}/main/misc/first.func)`,
    'misc/first.func': `source <(timeout 60 wget -qO- ${RAW}/refs/heads/main/misc/second.func)`,
    'misc/second.func': `report() { echo "$app: $1, telemetry $DIAGNOSTICS, title \${TITLE-}"; }`,
    'lxc/install.func': `set -eu; source <(curl -fsSL "$COMMUNITY_SCRIPTS_CORE_URL/lib/first.func")`,
    'lib/first.func': `source <(wget -qO- ${CORE}/main/lib/second.func)`,
    'lib/second.func': `report() { echo "core for $app: $1, telemetry $DIAGNOSTICS"; }`,
    'install/newer-install.sh': 'eval "$FUNCTIONS_FILE_PATH"; run_os_setup',
    'install/wiki-install.sh': `eval "$FUNCTIONS_FILE_PATH"
read -r -p 'Port? ' port
read -r -p 'With search? ' search
report "answers [$port] [$search]"`,
  }).map(([path, content]) => ({ path: `${folder}/${path}`, content, mode: '0755' }))
}
