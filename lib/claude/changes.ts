/** What a run has changed in its repository: read, committed or discarded with git in the environment. */
import { randomUUID } from 'node:crypto'
import { AppError } from '../base/errors.ts'
import { clean } from '../base/log.ts'
import { createMask } from '../base/mask/mask.ts'
import { WITHOUT_HOOKS, WITHOUT_SETTINGS, WITHOUT_SUBMODULES } from '../base/plain-git.ts'
import type { Ssh } from '../ssh/ssh.ts'
import { type ChangedFile, readDiff } from './diff.ts'
import { labelled, quoted, quotedPath } from './runner.ts'

/** A folder in an environment. */
export type Place = { host: string; folder: string }

export type Changes = {
  branch: string
  files: ChangedFile[]
  /** The diff was longer than can be shown. */
  isCut: boolean
}

export type ChangeTools = {
  /** Throws `conflict` if the folder is no repository, and like `Ssh.exec`. */
  read(place: Place, secrets: readonly string[]): Promise<Changes>
  /** A file for `git apply`. Throws like `read`. */
  patch(place: Place): Promise<string>
  /** Commits everything on a new branch, or on the present one if it has this name. Throws `failed`. */
  commit(place: Place, options: { branch: string; message: string; author: string }): Promise<void>
  /** Returns all files to the last commit, and deletes new ones. */
  discard(place: Place): Promise<void>
  /** Makes a worktree on a new branch, unless it exists. Throws like `read`. */
  addWorktree(place: Place, options: { folder: string; branch: string }): Promise<void>
}

/** Of one command; below the limit of `Ssh.exec`. */
const MOST_BYTES = 200_000
const LONGEST_PATCH = 10_000_000

/** New files count too. */
const DIFF = `${WITHOUT_SETTINGS}git add -A || exit 1
b=$(git rev-parse -q --verify HEAD || git hash-object -t tree /dev/null)
git -c core.quotePath=false diff --cached --no-color`

/**
 * Before git writes. Leaving a filter out would commit what git-crypt encrypts, so Jarvis refuses.
 * `includeIf` can add one on the new branch. Only root can write the settings of the system.
 */
const REFUSE_PROGRAMS = `! GIT_CONFIG_NOSYSTEM=1 git config --name-only --get-regexp '^(filter|hook|includeif)[.]' || exit 67
`

export const createChangeTools = (ssh: Pick<Ssh, 'exec'>): ChangeTools => {
  const git = async (
    { host, folder }: Place,
    label: string,
    script: string,
    input?: string,
  ): Promise<Buffer> => {
    const check = `cd ${quotedPath(folder)} && git rev-parse --git-dir >/dev/null || exit 65\n`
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
      })
    if (code === 67) {
      const setting = clean(bytes.toString().split('\n')[0]!).slice(0, 80)
      throw new AppError('conflict', `The git setting ${setting} could run a program.`, {
        next: 'Check the setting, then use git in a terminal.',
      })
    }
    if (code !== 0) throw new AppError('failed', `git said: ${stderr.trim().slice(-300)}`)
    return bytes
  }

  const readPatch = async (place: Place, file: string): Promise<string> => {
    const pieces: Buffer[] = []
    for (let offset = 0; offset < LONGEST_PATCH; offset += MOST_BYTES) {
      const piece = await git(
        place,
        'read-patch',
        `tail -c +${offset + 1} ${file} | head -c ${MOST_BYTES}`,
      )
      pieces.push(piece)
      if (piece.length < MOST_BYTES) return Buffer.concat(pieces).toString()
    }
    throw new AppError('conflict', 'These changes are larger than 10 MB.', {
      next: 'Commit them on a branch and fetch it.',
    })
  }

  return {
    async read(place, secrets) {
      const cut = `git branch --show-current\n${DIFF} "$b" | head -c ${MOST_BYTES}`
      const [branch = '', ...lines] = (await git(place, 'changes', cut)).toString().split('\n')
      const text = lines.join('\n')
      return {
        branch,
        files: readDiff(createMask(secrets)(text)),
        isCut: Buffer.byteLength(text) >= MOST_BYTES,
      }
    },
    async patch(place) {
      const file = `"$(git rev-parse --git-path ${randomUUID()}.patch)"`
      await git(place, 'write-patch', `(${DIFF} --binary "$b") >${file}`)
      return readPatch(place, file).finally(() => git(place, 'remove-patch', `rm -f ${file}`))
    },
    async commit(place, { branch, message, author }) {
      const name = quoted(branch)
      const by = `-c user.name=${quoted(author)} -c user.email=${quoted('jarvis@localhost')}`
      await git(
        place,
        'commit',
        `${REFUSE_PROGRAMS}${WITHOUT_SUBMODULES}[ "$(git branch --show-current)" = ${name} ] || git switch -q -c ${name} || exit 1
git add -A && git ${by} commit -q -F -`,
        message,
      )
    },
    discard: async (place) =>
      void (await git(
        place,
        'discard',
        `${REFUSE_PROGRAMS}git reset -q --hard && git clean -qfd :/`,
      )),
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
