/** Finds the files that look new to git although they are older than a run. */
import { WITHOUT_SETTINGS } from '../plain-git.ts'

/**
 * The start of a run or of a resume. `at` is in seconds, by the clock of the environment. `unseen` has the
 * files and folders that were there but are not in `tree`: git ignored them, or there was no repository.
 */
export type RunStart = { tree: string; at: number; unseen: string[] }

export const EMPTY_TREE = '$(git hash-object -t tree /dev/null)'

/** Prints `at` and `unseen`, each entry ended by NUL. Beyond the limit, only its age protects a file. */
export const READ_START = `printf '%s\\0' "$(date +%s.%N)"
if git rev-parse --git-dir >/dev/null 2>&1
then (${WITHOUT_SETTINGS}git ls-files -z --others --ignored --exclude-standard --directory)
else find . -mindepth 1 -maxdepth 1 -printf '%P\\0'
fi | head -c 150000`

/**
 * Shell lines that write the older files of the tree `$to` to `$v/older`. They read the unseen paths from
 * the input. A name finds a file that the run has rewritten, and a time finds one that it has moved.
 * A file that git knew under another name is left out, because a discard brings it back under that name.
 * Perl comes with git on Debian and Ubuntu, and `stat` gives 0 for an unknown time of birth.
 */
export const findOlderFiles = (starts: readonly RunStart[]): string => {
  const byAge = starts.map(({ tree, at }) => `older_than "${tree || EMPTY_TREE}" ${at} || exit 1`)
  return `${WITHOUT_SETTINGS}older_than() {
  stat --printf '' . && git diff-tree -r -z --name-only --diff-filter=A -M100% "$1" "$to" >"$v/added" || return 1
  LC_ALL=C xargs -0r stat --printf '%.9W %.9Y %n\\0' -- <"$v/added" 2>/dev/null |
    START=$2 perl -0ne '($born, $written, $path) = split / /, $_, 3;
      print $path if $written < $ENV{START} || ($born > 0 && $born < $ENV{START})' >>"$v/older"
}
xargs -0r env git --literal-pathspecs diff-tree -r -z --name-only --diff-filter=A "$from" "$to" -- >"$v/older" || exit 1
${byAge.join('\n')}
`
}

/** Returns the input for the lines of `findOlderFiles`. */
export const joinUnseen = (starts: readonly RunStart[]): string =>
  starts.flatMap(({ unseen }) => unseen).join('\0')
