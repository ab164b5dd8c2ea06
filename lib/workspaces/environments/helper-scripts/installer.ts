/**
 * Runs an installer of community-scripts inside a container. Their other half, `ct/NAME.sh`, creates
 * a container as root of a node, and is never used.
 */
import { quote } from '../../../cluster/ssh/command.ts'
import type { HelperScript } from '../files/schema.ts'

const REPOSITORY = 'community-scripts/ProxmoxVE'
/** The functions that installers call; formerly `misc/` of the repository. */
const LIBRARY = 'community-scripts/core'
const RAW = 'https://raw.githubusercontent.com'
/** The exit code of bash for an unknown command. It is not passed on: the job would blame a package. */
const NOT_FOUND = 127
const LACKS_COMMAND = `If the missing command is a function, set helper_script.core_ref to a commit of ${LIBRARY} that is as new as ref. If it is a program, add its package to provision.packages.`

/** What the installers take for granted. */
export const INSTALLER_PACKAGES = [
  'ca-certificates',
  'curl',
  'gnupg',
  'iputils-ping',
  'jq',
  'sudo',
  'wget',
]

const pathOf = ({ name }: HelperScript) => `install/${name}-install.sh`

/** The pages on which a person can read the script and its library at their commits. */
export const sourceOf = (script: HelperScript): string => {
  const library = script.core_ref && ` with https://github.com/${LIBRARY}/tree/${script.core_ref}`
  return `https://github.com/${REPOSITORY}/blob/${script.ref}/${pathOf(script)}${library ?? ''}`
}

/** What their half for the node would export. The installers run with `set -u`. */
const DEFAULTS = {
  DIAGNOSTICS: 'no',
  VERBOSE: 'yes',
  TERM: 'xterm',
  LANG: 'C.UTF-8',
  DEBIAN_FRONTEND: 'noninteractive',
  CACHER: 'no',
  CACHER_IP: '',
  CTID: '',
  CTTYPE: '1',
  DISABLEIPV6: 'no',
  IPV6_METHOD: 'none',
  ENABLE_FUSE: 'no',
  ENABLE_GPU: 'no',
  ENABLE_TUN: 'no',
  SSH_ROOT: 'no',
  tz: 'Etc/UTC',
}

/**
 * Stands in for curl and wget. The scripts load further ones from the branch `main`, at any depth,
 * so pinning the first would pin nothing else.
 */
const PINNED_DOWNLOAD = `#!/bin/bash
main='(raw/)?(refs/heads/|branch/)?main/(.*)'
words=()
for word; do
  [[ $word =~ ^https://[^/]+/${REPOSITORY}/$main ]] && word=$COMMUNITY_SCRIPTS_URL/\${BASH_REMATCH[3]}
  [[ $JARVIS_CORE_URL && $word =~ ^https://[^/]+/${LIBRARY}/$main ]] && word=$JARVIS_CORE_URL/\${BASH_REMATCH[3]}
  words+=("$word")
done
PATH=$JARVIS_PATH exec "\${0##*/}" "\${words[@]}"`

/** A script for `sh` that passes its standard input to the installer. `fill` puts secrets in. */
export const installerScript = (script: HelperScript, fill: (text: string) => string): string => {
  const { name, ref, core_ref, env } = script
  const scripts = `${RAW}/${REPOSITORY}/${ref}`
  const core = core_ref ? `${RAW}/${LIBRARY}/${core_ref}` : ''
  const library = core
    ? `${core} lxc/install.func 'Check core_ref of helper_script, and the network.'`
    : `${scripts} misc/install.func 'Newer commits have their library in ${LIBRARY}: add one of its commits to helper_script as core_ref.'`
  const variables = {
    ...DEFAULTS,
    APPLICATION: name,
    app: name,
    ...env,
    COMMUNITY_SCRIPTS_URL: scripts,
    ...(core && { COMMUNITY_SCRIPTS_CORE_URL: core }),
    JARVIS_CORE_URL: core,
    // It would replace the key of Jarvis.
    SSH_AUTHORIZED_KEY: '',
  }
  const exports = Object.entries(variables).map(
    ([key, value]) => `export ${key}=${quote(fill(value))}`,
  )
  // With an empty PASSWORD, they let everybody at the console in as root.
  return `set -e
uuid() { cat /proc/sys/kernel/random/uuid; }
export PASSWORD="$(uuid)" RANDOM_UUID="$(uuid)" SESSION_ID="$(uuid)"
export PCT_OSTYPE="$(. /etc/os-release; echo "$ID")" PCT_OSVERSION="$(. /etc/os-release; echo "$VERSION_ID")"
${exports.join('\n')}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
fetch() {
  curl -fsSL --retry 3 "$1/$2" || { echo "Cannot fetch $2. $3" >&2; exit 1; }
}
echo ${quote(`Source: ${sourceOf(script)}`)}
fetch ${scripts} ${quote(pathOf(script))} 'Check name and ref of helper_script, and the network.' >"$work/installer"
FUNCTIONS_FILE_PATH=$(fetch ${library})
cat >"$work/curl" <<'END'
${PINNED_DOWNLOAD}
END
chmod +x "$work/curl"
ln -s curl "$work/wget"
export FUNCTIONS_FILE_PATH JARVIS_PATH="$PATH"
PATH="$work:$PATH" bash "$work/installer" || {
  code=$?
  [ $code != ${NOT_FOUND} ] || { echo ${quote(LACKS_COMMAND)}; exit 1; }
  echo 'If the installer asked a question, add a line to helper_script.answers.'; exit $code
}`
}
