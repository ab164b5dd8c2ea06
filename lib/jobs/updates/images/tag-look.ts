/** Lets a guest ask registries for the tags of its images, and finds the line that names each. */
import { harmless } from '../../../base/sanitize.ts'
import { guestScript, runOn } from '../../../cluster/machine.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import type { JobSite } from '../../steps/types.ts'
import { linesAfter } from './projects.ts'
import { partsOf } from './registry.ts'
import { LINES_WITH_TAG } from './tag-file.ts'
import { isDatabaseStep, type NewerTag, newerTag } from './tags.ts'
import type { Versioned } from './types.ts'

/**
 * `$1`: the registry. `$2`: the path. `$3`: the tag. Then the files. Docker has no call for this, so curl
 * follows the OCI distribution specification, without a login. No other line of a file leaves the guest.
 */
export const TAGS = guestScript(
  'images-tags',
  `${LINES_WITH_TAG}
base=$1 path=$2 end=$(($(date +%s) + 25)); shift
lines_with_tag "$@" | sed 's/^/line /'
command -v curl >/dev/null || { echo 'status no-curl'; exit; }
tmp=$(mktemp -d /run/jarvis-tags.XXXXXX) || exit; trap 'rm -r "$tmp"' EXIT
next="/v2/$path/tags/list?n=1000"
header() { grep -i "^$1:" "$tmp/head" | tail -n 1 | sed -n "s|.*$2.*|\\\\1|p"; }
while [ -n "$next" ]; do
  [ "$(date +%s)" -lt $end ] || { echo 'status slow'; exit; }
  status=$(echo "\${token:+header = \\"Authorization: Bearer $token\\"}" | curl -gsLm 10 -K - --max-filesize 8000000 -D "$tmp/head" -o "$tmp/body" -w '%{http_code}' "$base$next") || status=000
  if [ "$status$token" = 401 ]; then
    token=$(curl -gfsm 5 "$(header www-authenticate 'realm="\\(http[^"]*\\)"')?service=$(header www-authenticate 'service="\\([^"]*\\)"')&scope=repository:$path:pull" |
      sed -n 's|.*token": *"\\([A-Za-z0-9._~+/=-]*\\)".*|\\1|p' | head -n 1)
    [ -z "$token" ] || continue
  fi
  [ "$status" = 200 ] || { echo "status $status"; exit; }
  grep -q '"tags"' "$tmp/body" || exit
  tr '"' '\\n' <"$tmp/body" | grep -xE '[a-z-]*[0-9][A-Za-z0-9._-]{0,40}' | grep -vE '^(sha|pr|commit)' | sed 's/^/t /'
  next=$(header link '\\(/v2/[^>]*\\)>')
done
echo 'status 200'`,
)

/** A line of a file, with its new text. */
export type TagLineEdit = { file: string; line: number; text: string }

/** `whyUnknown` is a clause. */
export type TagLook = {
  image: string
  newer?: NewerTag | undefined
  changes: TagLineEdit[]
  /** The nearest newer tag is a major step of a database. */
  isDatabaseStep?: boolean | undefined
  whyUnknown?: string
}

const LOGIN = 'its registry lists tags only after a login'
const LIMITED = 'its registry limits requests at present'
const SILENT = 'its registry has not listed its tags'
const WHY_UNKNOWN = new Map([
  ['401', LOGIN],
  ['403', LOGIN],
  ['429', LIMITED],
  ['slow', 'its registry has too many tags to list them in time'],
  ['no-curl', 'the guest has no curl'],
])
const MOST_IMAGES = 50

/** Docker too speaks plain HTTP on loopback. */
const baseOf = (host: string): string => {
  if (/^(?:localhost|127\.[\d.]+)(?::|$)/.test(host)) return `http://${host}`
  return `https://${host === 'docker.io' ? 'registry-1.' : ''}${host}`
}

const changesIn = (output: string, from: string, to: string): TagLineEdit[] =>
  [...output.matchAll(/^line ([^:\n]+):(\d+):(.*)$/gm)].map(([, file, line, text = '']) => {
    const at = text.lastIndexOf(from)
    return {
      file: harmless(file),
      line: Number(line),
      text: harmless(text.slice(0, at) + to + text.slice(at + from.length)),
    }
  })

/** A registry that limits requests or does not answer is not asked again. */
export const readTags = async (
  site: JobSite,
  ref: GuestRef,
  images: readonly Versioned[],
): Promise<TagLook[]> => {
  const looks: TagLook[] = []
  const refusals = new Map<string, string>()
  for (const { image, files } of images.slice(0, MOST_IMAGES)) {
    const { host, path, tag } = partsOf(image)
    const output =
      refusals.get(host) ??
      (await runOn(site.ssh, ref, { script: TAGS, args: [baseOf(host), path, tag, ...files] }))
        .stdout
    const [status = ''] = linesAfter(output, 'status')
    if (status === '429' || status === '000') refusals.set(host, output)
    if (status !== '200') {
      looks.push({ image, changes: [], whyUnknown: WHY_UNKNOWN.get(status) ?? SILENT })
      continue
    }
    const newer = newerTag(tag, linesAfter(output, 't'))
    looks.push({
      image,
      newer,
      isDatabaseStep: newer && isDatabaseStep(image, newer.minorTag ?? newer.tag),
      changes: newer ? changesIn(output, tag, newer.minorTag ?? newer.tag) : [],
    })
  }
  return looks
}
