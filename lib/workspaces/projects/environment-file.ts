/** The file of an environment in which to work on a project. */
import { stringify } from 'yaml'
import { AppError } from '../../base/errors.ts'
import type { Project } from './types.ts'

const PACKAGES: Partial<Record<string, string[]>> = {
  C: ['build-essential'],
  'C++': ['build-essential', 'cmake'],
  Go: ['golang'],
  Java: ['default-jdk-headless'],
  JavaScript: ['nodejs', 'npm'],
  PHP: ['php-cli', 'composer'],
  Python: ['python3', 'python3-venv'],
  Ruby: ['ruby'],
  Rust: ['cargo'],
  TypeScript: ['nodejs', 'npm'],
}

/** A new environment has no SSH key that the remote knows, so it clones over HTTPS. */
const cloneUrl = (url: string): string =>
  /^(https?|git):\/\//.test(url)
    ? url
    : `https://${url.startsWith('ssh://') ? url.slice(6).replace(/:\d+/, '') : url.replace(/:\/?/, '/')}`

/**
 * Installs the project's languages and clones its remote; runs nothing from the repository.
 * `parseRemote` has left no character in the URL that a shell interprets. Throws `conflict` without a remote.
 */
export const environmentFileFor = (
  { id, name, git, languages }: Project,
  claude: { auth: string; version: string | undefined },
) => {
  if (!git?.remote)
    throw new AppError('conflict', 'This project has no remote to clone.', {
      next: 'Push it to a git server, then scan again.',
    })
  const label =
    name
      .toLowerCase()
      .slice(0, 28)
      .match(/[a-z0-9]+/g)
      ?.join('-') ?? 'project'
  const run = `git clone -- '${cloneUrl(git.remote.url)}' ~/app`
  const settings = {
    extends: 'base',
    description: `A clone of ${label}, with Claude Code`,
    claude: { ...claude, workdir: '~/app' },
    provision: {
      packages: [...new Set(languages.flatMap((language) => PACKAGES[language] ?? []))],
      scripts: [{ name: 'clone', user: 'dev', creates: '~/app/.git', run }],
    },
  }
  const note = '# The clone has only what was pushed. A private repository needs credentials.'
  return { name: `${label}-${id}`, text: `${note}\n${stringify(settings, { lineWidth: 0 })}` }
}
