/** Asks registries from inside a guest for the digest of a tag. */
import { harmless } from '../../../base/sanitize.ts'
import { guestScript } from '../../../cluster/machine.ts'
import { PRELUDE } from './scripts.ts'
import type { LeftImage, Unasked } from './types.ts'

export const isDigest = (text = ''): boolean => /^sha256:[0-9a-f]{64}$/.test(text)

/** Such a name is one word for the shell and for a URL, and no option. */
export const isImageName = (name: string): boolean =>
  /^[a-zA-Z0-9][\w.:/-]{0,399}$/.test(name) && !name.includes('..')

/** By a digest or an id. */
export const isPinned = (image: string): boolean =>
  !isImageName(image) || /^(?:sha256:)?[0-9a-f]{12,64}$/.test(image)

const HUB = 'docker.io'

/** By the rules of github.com/distribution/reference. `repository` is the same for all spellings. */
export const partsOf = (image: string): Record<'host' | 'path' | 'tag' | 'repository', string> => {
  const [, name = '', tag = 'latest'] = /^(.*?)(?::([^:/]*))?$/.exec(image) ?? []
  const [, given = HUB, rest = name] = /^([^/.:]*[.:][^/]*|localhost)\/(.*)$/.exec(name) ?? []
  const host = given === `index.${HUB}` ? HUB : given
  const path = host === HUB && !rest.includes('/') ? `library/${rest}` : rest
  return { host, path, tag, repository: `${host}/${path}` }
}

export const isSameTag = (a: string, b: string): boolean =>
  partsOf(a).repository === partsOf(b).repository && partsOf(a).tag === partsOf(b).tag

/** Prints the login as the daemon takes it. It passes only through pipes and builtins. */
const LOGIN = `login() {
  config=$(tr -d ' \\t\\r\\n' <"\${DOCKER_CONFIG:-$HOME/.docker}/config.json")
  value() { printf '%s\\n' "$config" | sed -n "s|.*$1\\"\\([^\\"]*\\)\\".*|\\1|p"; }
  helper=$(value "\\"credHelpers\\":{[^}]*\\"$1\\":"); : "\${helper:=$(value '"credsStore":')}"
  if [ -n "$helper" ]; then
    printf '%s' "$1" | within 4 "docker-credential-$helper" get | grep '"' |
      sed '/"\\(<\\|.u003c\\)token/s/"Secret"/"identitytoken"/; s/"Secret"/"password"/'
  else
    value "[\\"/]$1[/v12]*\\":{[^}]*\\"auth\\":" | base64 -d |
      sed 's/[\\\\"]/\\\\&/g; s/^\\([^:]*\\):\\(.*\\)/{"username":"\\1","password":"\\2"}/'
  fi
}`

const TYPES = [
  'docker.distribution.manifest.list.v2',
  'docker.distribution.manifest.v2',
  'oci.image.index.v1',
  'oci.image.manifest.v1',
].map((type) => `application/vnd.${type}+json`)

/** Docker Hub counts a GET of a manifest as a pull, and a HEAD not: docs.docker.com/docker-hub/usage/pulls */
const ASK_HUB = `ask_hub() {
  token=$(curl -fsm 4 "$1" | sed -n 's/.*"token": *"\\([^"]*\\)".*/\\1/p'); [ -n "$token" ] || return
  printf 'header = "Authorization: Bearer %s"\\n' "$token" | curl -fsIm 4 -K - -H 'Accept: ${TYPES.join(',')}' "$2" |
    grep -i '^docker-content-digest:' | grep -o 'sha256:[0-9a-f]*'
}`

/**
 * The daemon knows the mirrors, proxies and certificates. It sends a HEAD and a GET (moby,
 * distribution_routes.go), and gives up when its client's input ends, which a FIFO prevents.
 */
const ASK_DAEMON = `ask_daemon() {
  mkfifo "$tmp/$n" && exec 3<>"$tmp/$n" || return
  printf 'GET /distribution/%s/json HTTP/1.0\\r\\nX-Registry-Auth: %s\\r\\n\\r\\n' "$1" "$(login "$2" | base64 | tr -d '\\n' | tr '+/' '-_')" >&3
  within 12 docker system dial-stdio <&3 | sed -n 's/^{"Descriptor":{[^}]*"digest":"\\([^"]*\\)".*/\\1/p; s/^{"message":"\\(.*\\)"}/error \\1/p' | cut -c1-400
}`

/** Its arguments are from `questionOf`. Prints `IMAGE DIGEST` or `IMAGE error TEXT`, and ends within 45 s. */
export const ASK = guestScript(
  'images-ask',
  `${[PRELUDE, LOGIN, ASK_HUB, ASK_DAEMON].join('\n')}
tmp=$(mktemp -d /run/jarvis-images.XXXXXX) || exit; trap 'rm -r "$tmp"' EXIT
end=$(($(date +%s) + 16))
ask() { echo "$1 $({ [ -n "$3" ] && ask_hub "$3" "$4"; } || ask_daemon "$1" "$2")"; }
for one; do
  [ "$(date +%s)" -lt $end ] || break
  n=$((n + 1)); ask $one 2>/dev/null &
  [ $((n % 10)) != 0 ] || wait
done; wait`,
)

/** The image, the name of its login, and for Docker Hub the URLs of a token and of the manifest. */
export const questionOf = (image: string): string => {
  const [name = '', digest] = image.split('@')
  const { host, path, tag } = partsOf(name)
  if (host !== HUB) return `${image} ${host}`
  const token = `https://auth.${HUB}/token?service=registry.${HUB}&scope=repository:${path}:pull`
  return `${image} https://index.${HUB}/v1/ ${token} https://registry-1.${HUB}/v2/${path}/manifests/${digest ?? tag}`
}

const REFUSALS: [Unasked, RegExp, string][] = [
  [
    'rate-limit',
    /toomanyrequests|too many requests/i,
    'limits requests at present. Try again later.',
  ],
  [
    'login',
    /unauthorized|access.* denied|denied:|forbidden|no basic auth|authoriz/i,
    'wants a login, or does not have the image. Run docker login as root in the guest.',
  ],
  [
    'not-found',
    /manifest unknown|name unknown|not found|no matching manifest/i,
    'no longer has it. Look up which name and tag its makers use now.',
  ],
]

/** `error`: what Docker has said. */
export const refusalOf = (name: string, error: string): LeftImage => {
  const said = error ? ` (${harmless(error.replaceAll('\\"', ''), 160)})` : ''
  const known = REFUSALS.find(([, pattern]) => pattern.test(error))
  const text = `The registry of ${name} ${known?.[2] ?? `does not answer${said}. If that lasts, try docker pull in the guest.`}`
  return { name, reason: known?.[0] ?? 'registry-down', text }
}
