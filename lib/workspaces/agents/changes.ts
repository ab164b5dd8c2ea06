/** What a run has changed in its repository: read, committed, pushed or discarded with git in the environment. */
import { randomUUID } from 'node:crypto'
import { AppError } from '../../base/errors.ts'
import { clean } from '../../base/log.ts'
import type { Ssh } from '../../cluster/ssh/ssh.ts'
import { WITHOUT_HOOKS, WITHOUT_SETTINGS, WITHOUT_SUBMODULES } from '../plain-git.ts'
import { EMPTY_TREE, findOlderFiles, joinUnseen, READ_START, type RunStart } from './older-files.ts'
import { labelled, quoted, quotedPath } from './runner.ts'

/** A folder in an environment. */
export type EnvironmentFolder = { host: string; folder: string }

/**
 * `tree`: all files that git does not ignore, committed or not. `at`: seconds by the clock of the environment.
 * `tree` and `commit` are empty where there is no repository, or no commit yet.
 */
export type RepositoryState = {
  tree: string
  commit: string
  committedTree: string
  at: number
  branch: string
  /** Only the base of a run has them. */
  starts?: RunStart[]
}

/** Without `base`, the changes begin at the last commit. Without `last`, they end now. */
export type CommitRange = { base?: RepositoryState | undefined; last?: RepositoryState | undefined }

/** `commits`: the subjects of those that the remote lacks. */
export type Remote = { url: string; defaultBranch: string | undefined; commits: string[] }

export type ChangeTools = {
  /** Throws `conflict` with the code `no-repository`, and like `Ssh.exec`. */
  readState(place: EnvironmentFolder): Promise<RepositoryState>
  /** Works without a repository too. */
  readStart(place: EnvironmentFolder): Promise<Omit<RunStart, 'tree'>>
  /** The present branch, the counts of all files, and the beginning of the diff. Throws like `readState`. */
  read(place: EnvironmentFolder, span: CommitRange): Promise<string>
  /** A file for `git apply`. Throws like `readState`, and `conflict` above `most` bytes. */
  patch(place: EnvironmentFolder, span: CommitRange, most?: number): Promise<string>
  /** Commits the files of the span on a new branch, or on the present one if it has this name. Throws `failed`. */
  commit(
    place: EnvironmentFolder,
    span: CommitRange,
    options: { branch: string; message: string; author: string },
  ): Promise<void>
  /** The subjects of the commits that `discard` would drop. */
  listDropped(place: EnvironmentFolder, span: CommitRange): Promise<string[]>
  /** The files that `discard` would leave, because they may be older than the run. */
  listOlder(place: EnvironmentFolder, span: CommitRange): Promise<string[]>
  /** Takes back the changes of the span, and keeps them in git. Throws `conflict` if later changes overlap them. */
  discard(place: EnvironmentFolder, span: CommitRange, run: number): Promise<void>
  /** Brings back what `discard` has kept. Throws `conflict` if that is gone, or later changes overlap it. */
  undoDiscard(place: EnvironmentFolder, span: CommitRange, run: number): Promise<void>
  readRemote(place: EnvironmentFolder, commit: string): Promise<Remote>
  /** Never by force. */
  push(place: EnvironmentFolder, commit: string, branch: string): Promise<void>
  /** Makes a worktree on a new branch, unless it exists. Throws like `read`. */
  addWorktree(place: EnvironmentFolder, options: { folder: string; branch: string }): Promise<void>
}

/** Of one command; below the limit of `Ssh.exec`. */
export const MOST_BYTES = 200_000
const LONGEST_PATCH = 10_000_000

/** New files count too. The index of the repository stays untouched. */
const TREE_NOW = `$(${WITHOUT_SETTINGS}git add -A && git write-tree)`
const STATE = /^([0-9a-f]+) ([0-9a-f]*) ([0-9a-f]*) (\d+) (.*)/

/** Sets `$from` and `$to`, and goes to the top of the repository. */
const treesOf = ({ base, last }: CommitRange): string => {
  const committed = `$(git rev-parse -q --verify 'HEAD^{tree}' || echo ${EMPTY_TREE})`
  const from = base ? base.tree || EMPTY_TREE : committed
  return `cd "$(git rev-parse --show-toplevel)" && from=${from} && to=${last?.tree ?? TREE_NOW} || exit 1
paths() { git diff-tree -r -z --name-only $from $to; }
`
}

const DIFF = 'git -c core.quotePath=false diff-tree -r -p --no-color'

/**
 * Succeeds if the commits since the start are the run's own: they are the newest, younger than the run,
 * and on no remote. A run may also have switched to a branch with older work.
 */
const mayDrop = ({ base, last }: CommitRange): string => {
  if (!base?.commit || !last?.commit) return 'false'
  const range = `${base.commit}..HEAD`
  return `[ "$(git rev-parse HEAD)" = ${last.commit} ] && git merge-base --is-ancestor ${base.commit} HEAD &&
  [ "$(git rev-list --count ${range})" = "$(git rev-list --count --max-age=${base.at} ${range} --not --remotes)" ]`
}

/** Without a recorded start, every file may be older than the run. */
export const startsOf = ({ base }: CommitRange): RunStart[] =>
  base?.starts ?? [{ tree: base?.tree ?? '$from', at: Number.MAX_SAFE_INTEGER, unseen: [] }]

/**
 * The commit under this name has the files as the run left them. Its first parent has them as the run found
 * them, and its second parent is the newest of the dropped commits.
 */
export const discardRefOf = (run: number): string => `refs/jarvis/discarded/${run}`

/** Takes the files from the tree `$1` to the tree `$2`, wholly or not at all. `$3` may be `--check`. */
const MOVE_FILES = `move_files() {
  git diff-tree -r --quiet "$1" "$2" || git diff-tree -r -p --binary "$1" "$2" | git apply --whitespace=nowarn \${3:+"$3"}
}
`
const RESET_PATHS = 'git --literal-pathspecs reset -q --pathspec-from-file=- --pathspec-file-nul'

/** The settings of the user hold its credentials, but a run can write those of the repository. */
const WITH_REMOTE = `! git config --local --name-only --get-regexp '^(credential|url|include|includeif|protocol|hook|gpg)[.]|^core[.](sshcommand|askpass|gitproxy|alternaterefscommand)$|^remote[.].*[.](receivepack|uploadpack|vcs)$|^extensions[.]worktreeconfig$' || exit 67
export GIT_ALLOW_PROTOCOL=https:http:ssh:file GIT_TERMINAL_PROMPT=0
`

const withoutLogin = (text: string): string => text.replace(/(:\/\/)[^/@\s]+@/g, '$1')
/** An entry that was cut off lacks its NUL, and is left out. */
const entriesIn = (bytes: Buffer): string[] => bytes.toString().split('\0').slice(0, -1)
const linesIn = (bytes: Buffer): string[] => bytes.toString().split('\n').filter(Boolean)

/**
 * Before git writes. Leaving a filter out would commit what git-crypt encrypts, so Jarvis refuses.
 * `includeIf` can add one on the new branch. Only root can write the settings of the system.
 */
const REFUSE_PROGRAMS = `! GIT_CONFIG_NOSYSTEM=1 git config --name-only --get-regexp '^(filter|hook|includeif)[.]' || exit 67
`

export const createChangeTools = (ssh: Pick<Ssh, 'exec'>): ChangeTools => {
  const runInFolder = async (
    { host, folder }: EnvironmentFolder,
    label: string,
    script: string,
    input?: string,
  ): Promise<Buffer> => {
    const check = `cd ${quotedPath(folder)} || exit 65\n`
    const options = { timeoutMs: 60_000, ...(input !== undefined && { input }) }
    const { code, bytes, stderr, lost } = await ssh.exec(
      host,
      labelled(label, WITHOUT_HOOKS + check + script),
      options,
    )
    if (lost) throw new AppError('unreachable', `The connection to ${host} was lost.`)
    if (code === 65)
      throw new AppError('conflict', 'There is no git repository in the folder of this run.', {
        next: 'Look at its files in a terminal.',
        code: 'no-repository',
      })
    if (code === 67) {
      const setting = clean(bytes.toString().split('\n')[0]!).slice(0, 80)
      throw new AppError('conflict', `The git setting ${setting} could run a program.`, {
        next: 'Check the setting, then use git in a terminal.',
      })
    }
    const said = withoutLogin(stderr.replace(/^hint:.*\n/gm, ''))
      .trim()
      .slice(-300)
    if (code === 68)
      throw new AppError(
        'conflict',
        `Nothing was discarded, because later changes overlap those of the run: ${said}`,
        {
          next: 'Discard the later run first, or use git in a terminal.',
        },
      )
    if (code === 69)
      throw new AppError('conflict', `Nothing was brought back: ${said}`, {
        next: 'Download the patch of the run, or use git in a terminal.',
      })
    if (code !== 0) throw new AppError('failed', `git said: ${said}`)
    return bytes
  }

  const git: typeof runInFolder = (place, label, script, input) =>
    runInFolder(place, label, `git rev-parse --git-dir >/dev/null || exit 65\n${script}`, input)

  const readPatch = async (place: EnvironmentFolder, file: string): Promise<string> => {
    const pieces: Buffer[] = []
    for (let offset = 0; offset <= LONGEST_PATCH; offset += MOST_BYTES) {
      const piece = await git(
        place,
        'read-patch',
        `tail -c +${offset + 1} ${file} | head -c ${MOST_BYTES}`,
      )
      pieces.push(piece)
      if (piece.length < MOST_BYTES) break
    }
    return Buffer.concat(pieces).toString()
  }

  return {
    async readState(place) {
      const of = (name: string) => `$(git rev-parse -q --verify '${name}')`
      const script = `tree=${TREE_NOW} || exit 1
echo "$tree ${of('HEAD')} ${of('HEAD^{tree}')} $(date +%s) $(git branch --show-current)"`
      const [, tree, commit = '', committedTree = '', at, branch = ''] =
        STATE.exec(String(await git(place, 'state', script))) ?? []
      if (!tree) throw new AppError('failed', 'Jarvis does not understand the answer of git.')
      return { tree, commit, committedTree, at: Number(at), branch }
    },
    async readStart(place) {
      const [at, ...unseen] = entriesIn(await runInFolder(place, 'unseen', READ_START))
      if (!Number(at)) throw new AppError('failed', 'The environment has not told its time.')
      return { at: Number(at), unseen }
    },
    async read(place, span) {
      const script = `git branch --show-current\n${treesOf(span)}${WITHOUT_SETTINGS}${DIFF} --numstat $from $to | head -c ${MOST_BYTES}`
      return String(await git(place, 'changes', script))
    },
    async patch(place, span, most = LONGEST_PATCH) {
      const file = `"$(git rev-parse --git-path ${randomUUID()}.patch)"`
      const write = `${treesOf(span)}(${WITHOUT_SETTINGS}${DIFF} --binary $from $to) | head -c ${most + 1} >${file}; wc -c <${file}`
      try {
        if (Number(await git(place, 'write-patch', write)) <= most)
          return await readPatch(place, file)
      } finally {
        await git(place, 'remove-patch', `rm -f ${file}`)
      }
      throw new AppError('conflict', `These changes are larger than ${most / 1e6} MB.`, {
        next: 'Commit them, and push the branch.',
      })
    },
    async commit(place, span, { branch, message, author }) {
      const name = quoted(branch)
      const by = `-c user.name=${quoted(author)} -c user.email=${quoted('jarvis@localhost')}`
      // A second index keeps what others have staged out of the commit.
      await git(
        place,
        'commit',
        `${REFUSE_PROGRAMS}${treesOf(span)}${WITHOUT_SUBMODULES}[ "$(git branch --show-current)" = ${name} ] || git switch -q -c ${name} || exit 1
add() { paths | git update-index --add --remove --replace -z --stdin; }
(export GIT_INDEX_FILE="$v/index"
  git read-tree $(git rev-parse -q --verify HEAD || echo --empty) && add &&
  { git diff-index --cached --quiet HEAD 2>/dev/null || git ${by} commit -q -F -; }) && add`,
        message,
      )
    },
    async listDropped(place, span) {
      const list = `if ${mayDrop(span)}; then git log --no-show-signature --format=%s -50 ${span.base?.commit}..HEAD; fi`
      return linesIn(await git(place, 'commits', list))
    },
    async listOlder(place, span) {
      const starts = startsOf(span)
      const script = `${treesOf(span)}${findOlderFiles(starts)}sort -zu "$v/older" | head -c ${MOST_BYTES}`
      return entriesIn(await git(place, 'older', script, joinUnseen(starts)))
    },
    async discard(place, span, run) {
      const starts = startsOf(span)
      const ref = discardRefOf(run)
      // If the reference exists and its changes are gone, Jarvis has missed the end of an earlier attempt.
      const script = `${REFUSE_PROGRAMS}${treesOf(span)}ofRun=$(${findOlderFiles(starts)}git read-tree "$to" &&
  git update-index --force-remove -z --stdin <"$v/older" && git write-tree) || exit 1
${WITHOUT_SUBMODULES}${MOVE_FILES}save() { git -c user.name=Jarvis -c user.email=jarvis@localhost commit-tree "$@"; }
dropped=; if ${mayDrop(span)}; then dropped=HEAD; fi
if move_files "$ofRun" "$from" --check; then
  before=$(save -m 'Before run ${run}' "$from") &&
    after=$(save -m 'Run ${run}' -p "$before" \${dropped:+-p HEAD} "$ofRun") &&
    git update-ref --create-reflog ${ref} "$after" && move_files "$ofRun" "$from" || exit 1
else
  move_files ${ref}^ ${ref} --check 2>/dev/null || exit 68
fi
[ -z "$dropped" ] || git reset -q --soft ${span.base?.commit} || exit 1
paths | ${RESET_PATHS}`
      await git(place, 'discard', script, joinUnseen(starts))
    },
    async undoDiscard(place, { base, last }, run) {
      const ref = discardRefOf(run)
      // The commits return only to the place from which they were dropped.
      const script = `${REFUSE_PROGRAMS}${WITHOUT_SUBMODULES}${MOVE_FILES}cd "$(git rev-parse --show-toplevel)" || exit 1
git rev-parse -q --verify ${ref} || { echo 'The repository has no copy of these changes.' >&2; exit 69; }
move_files ${ref}^ ${ref} || move_files ${ref} ${ref}^ --check 2>/dev/null || exit 69
dropped=$(git rev-parse -q --verify ${ref}^2) && head=$(git rev-parse HEAD) &&
  [ "$head $(git branch --show-current)" = ${quoted(`${base?.commit} ${last?.branch}`)} ] || exit 0
git reset -q --soft "$dropped" || exit 1
git diff-tree -r --quiet "$head" HEAD || git diff-tree -r -z --name-only "$head" HEAD | ${RESET_PATHS}`
      await git(place, 'undo-discard', script)
    },
    async readRemote(place, commit) {
      const script = `${WITH_REMOTE}urls=$(git remote get-url --push --all origin) && head=$(git ls-remote --symref origin HEAD) || exit 1
echo $urls; echo "on" $head
git log --no-show-signature --format=%s -50 ${commit} --not --remotes=origin`
      const [url = '', head = '', ...commits] = linesIn(await git(place, 'remote', script))
      const defaultBranch = /ref: refs\/heads\/(\S+)/.exec(head)?.[1]
      return { url: withoutLogin(url), defaultBranch, commits }
    },
    async push(place, commit, branch) {
      const flags = '-q --no-verify --no-signed --no-follow-tags --recurse-submodules=no'
      const refspec = quoted(`${commit}:refs/heads/${branch}`)
      await git(place, 'push', `${WITH_REMOTE}git push ${flags} origin ${refspec}`)
    },
    async addWorktree(place, { folder, branch }) {
      const copy = quotedPath(folder)
      await git(
        place,
        'worktree',
        `[ ! -e ${copy} ] || exit 0
${REFUSE_PROGRAMS}git worktree add -b ${quoted(branch)} ${copy}`,
      )
    },
  }
}

/** What git accepts as the name of a branch, without its rarer characters. */
export const isBranch = (name: string): boolean =>
  /^[a-z0-9][\w./-]{0,99}$/i.test(name) && !/\.\.|\/\/|\/\.|[./]$|\.lock$/.test(name)
