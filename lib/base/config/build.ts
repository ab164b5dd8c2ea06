/** Which commit a copy of the program was made from. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Beside the bundle, because a package has no repository. */
export const COMMIT_FILE = 'commit.txt'

/** Empty if it is not known, as in a container image or a release before 0.3.0. */
export const readCommit = (root: string): string => {
  const file = join(root, 'dist', COMMIT_FILE)
  if (!existsSync(join(root, '.git'))) return existsSync(file) ? readFileSync(file, 'utf8') : ''
  const git = spawnSync('git', ['rev-parse', '--short=8', 'HEAD'], { cwd: root, encoding: 'utf8' })
  return git.status === 0 ? git.stdout.trim() : ''
}

const commits = new Map<string, string>()

/** `0.3.0+1a2b3c4d`, which is still a semantic version. The first answer stays, as the loaded code does. */
export const versionWithCommit = (version: string, root: string): string => {
  const commit = commits.get(root) ?? readCommit(root)
  commits.set(root, commit)
  return commit ? `${version}+${commit}` : version
}
