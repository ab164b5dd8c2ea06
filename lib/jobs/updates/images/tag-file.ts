/** Finds the lines of Compose and `.env` files that name a tag, and changes only the bytes of that tag. */
import { harmless } from '../../../base/sanitize.ts'
import { guestScript, type Machine, runOn } from '../../../cluster/machine.ts'
import { causeIn } from '../../steps/detached.ts'
import type { JobSite } from '../../steps/types.ts'
import { linesAfter } from './projects.ts'
import type { PendingImage, TagEdit } from './types.ts'

/** `$1`: the path of the image. `$2`: its tag. Then the files. Prints `FILE:NUMBER:` and each line up to the tag. */
export const LINES_WITH_TAG = `lines_with_tag() (
  name=\${1##*/} tag=$(echo "$2" | sed 's/[.]/[.]/g'); shift 2
  grep -sHnoE "^ *(image: *[^ ]*$name[^ ]*[:-]|[A-Z_]*(TAG|VERSION)=.?)$tag([}\\"']+| |.?$)" /dev/null "$@" | grep -E "$tag[^0-9a-z]*$" | head -n 50
)`

/** `$1`: the file. `$2`: the offsets of the tag in bytes, in rising order. `$3`, `$4`: the old and the new tag. */
const RETAGGED = `retagged() {
  next=1
  for at in $2; do head -c $at "$1" | tail -c +$next; printf %s "$4"; next=$((at + \${#3} + 1)); done
  tail -c +$next "$1"
}
sum() { md5sum | cut -c1-32; }`

/** `$1`: the path of the image. `$2`: its tag. Then the files. Git's index names each file that it tracks. */
const LOCATE = guestScript(
  'images-tag-line',
  `${LINES_WITH_TAG}\n${RETAGGED}
path=$1 old=$2; shift 2
lines_with_tag "$path" "$old" "$@" | while IFS=: read -r named number text; do
  file=$(readlink -f "$named") lead=\${text%"$old"*}
  at=$(($(head -n $((number - 1)) "$file" | wc -c) + \${#lead})) keeper=none folder=$file
  while folder=\${folder%/*}; [ -n "$folder" ]; do
    [ ! -f "$folder/.git" ] && ! grep -qsaF "\${file#"$folder"/}" "$folder/.git/index" || keeper=git
  done
  ! head -n 5 "$file" | grep -qiE '^#.*(ansible managed|managed by|do not edit)' || keeper=header
  echo "line $number $at $(sum <"$file") $keeper $file:$lead"
done
echo end`,
)

/** It takes the arguments of `retagged`, and prints the checksum that the file would have. */
const PREVIEW = guestScript('images-tag-sum', `${RETAGGED}\nretagged "$@" | sum`)

/** The arguments of `retagged`, then the checksums before and after. The copy keeps the owner and the mode. */
const WRITE = guestScript(
  'images-tag-write',
  `${RETAGGED}
now=$(sum <"$1"); [ "$now" != "$6" ] || exit 0
[ "$now" = "$5" ] || { echo "E: $1 has been edited since the approval." >&2; exit 1; }
copy=$1.jarvis-new
cp -p "$1" "$copy" && retagged "$@" >"$copy" && [ "$(sum <"$copy")" = "$6" ] && sync "$copy" && mv -f "$copy" "$1" && exit
rm -f "$copy"; echo "E: $1 cannot be written." >&2; exit 1`,
)

/** `lead`: the line up to the tag. `keeper`: what would undo a change of its file. */
export type TagLine = Pick<TagEdit, 'file' | 'line' | 'offset' | 'text'> & {
  sum: string
  lead: string
  keeper: string | undefined
}

const MANAGERS: readonly [RegExp, string][] = [
  [/portainer|^\/data\/compose\//, 'Portainer'],
  [/^\/etc\/komodo\//, 'Komodo'],
  [/^\/data\/coolify\//, 'Coolify'],
  [/^\/etc\/dokploy\//, 'Dokploy'],
  [/^\/var\/lib\/casaos\//, 'CasaOS'],
  [/\/runtipi\//, 'Runtipi'],
]
const KEEPERS = new Map([
  ['git', 'git'],
  ['header', 'the tool that its first lines name'],
])

type Wanted = { path: string; from: string; to: string; files: readonly string[] }

/** Returns undefined if the guest's answer is not understood. */
export const findTagLines = async (
  site: JobSite,
  ref: Machine,
  { path, from, to, files }: Wanted,
): Promise<TagLine[] | undefined> => {
  const { stdout } = await runOn(site.ssh, ref, {
    script: LOCATE,
    args: [path, from, ...new Set(files)],
  })
  if (!stdout.endsWith('end\n')) return undefined
  const found: TagLine[] = []
  for (const answer of linesAfter(stdout, 'line')) {
    const [, line, offset, sum = '', keeper = '', file, lead = ''] =
      /^(\d+) (\d+) (\w{32}) (\w+) (\/[^:]*):(.*)$/.exec(answer) ?? []
    if (!file) return undefined
    // Two names may lead to the same file.
    if (found.some((one) => one.file === file && one.line === Number(line))) continue
    found.push({
      file,
      line: Number(line),
      offset: Number(offset),
      sum,
      text: harmless(lead.trim() + to),
      lead,
      keeper: KEEPERS.get(keeper) ?? MANAGERS.find(([place]) => place.test(file))?.[1],
    })
  }
  return found
}

/** Returns one edit for each file, so that its lines change at once, or undefined for a strange answer. */
export const planEdits = async (
  site: JobSite,
  ref: Machine,
  lines: readonly TagLine[],
  tags: TagEdit['tags'],
): Promise<TagEdit[] | undefined> => {
  const edits: TagEdit[] = []
  for (const [file, before] of new Map(lines.map(({ file, sum }) => [file, sum]))) {
    const own = lines
      .filter((one) => one.file === file)
      .map(({ line, offset, text }) => ({ line, offset, text }))
      .sort((a, b) => a.offset - b.offset)
    const offsets = own.map(({ offset }) => offset).join(' ')
    const after = (
      await runOn(site.ssh, ref, { script: PREVIEW, args: [file, offsets, ...tags] })
    ).stdout.trim()
    if (!/^\w{32}$/.test(after)) return undefined
    edits.push({ ...own[0]!, file, tags, sums: [before, after], laterLines: own.slice(1) })
  }
  return edits
}

export const listEdits = (image: PendingImage | undefined): TagEdit[] =>
  image?.edit ? [image.edit, ...(image.otherEdits ?? [])] : []

export const listLines = (edit: TagEdit): NonNullable<TagEdit['laterLines']> => [
  edit,
  ...(edit.laterLines ?? []),
]

/** Tries every file, and can be repeated. Returns the reasons, by file, of those that stay as they were. */
export const writeTags = async (
  site: JobSite,
  ref: Machine,
  edits: readonly TagEdit[],
  which: 'new' | 'old',
): Promise<Map<string, string>> => {
  const inOrder = (pair: string[]): string[] => (which === 'new' ? pair : pair.toReversed())
  const refusals = new Map<string, string>()
  for (const edit of edits) {
    const { file, tags, sums } = edit
    // A new tag of another length has moved all that follows it.
    const shift = which === 'old' ? tags[1].length - tags[0].length : 0
    const offsets = listLines(edit).map(({ offset }, i) => offset + i * shift)
    const args = [file, offsets.join(' '), ...inOrder(tags), ...inOrder(sums)]
    const { code, stderr } = await runOn(site.ssh, ref, { script: WRITE, args })
    if (code !== 0) refusals.set(file, causeIn(stderr).replace(/^E: |\.$/g, ''))
  }
  return refusals
}
