/**
 * Shell lines with which git runs no program that a repository names. A run that may edit its files can
 * write its settings, and no option of git turns off all filters, monitors and helpers.
 */

/** Also keeps a partial clone from fetching, which runs the programs of its remote. */
export const WITHOUT_HOOKS = `export GIT_ALLOW_PROTOCOL=none
git() {
  command git -c core.hooksPath=/dev/null -c core.fsmonitor= -c commit.gpgSign=false \\
    -c submodule.recurse=false "$@"
}
`

/**
 * git asks each submodule for its status with a second git, which obeys the submodule's settings. Here
 * that one does nothing. Leaves a temporary folder in `$v`.
 */
export const WITHOUT_SUBMODULES = `v=$(mktemp -d) || exit 1
trap 'rm -rf "$v"' EXIT
ln -s /bin/true "$v/git" || exit 1
export GIT_EXEC_PATH="$v"
`

/** Settings that say how files are stored and compared, and name no program. */
const KEPT =
  '^(core[.](repositoryformatversion|filemode|symlinks|ignorecase|autocrlf|eol|excludesfile|sparsecheckout(cone)?)|extensions[.](objectformat|refstorage))$'

/**
 * From here on, git sees the data of the repository in the current folder without its settings or those
 * of the user, and a copy of its index.
 */
export const WITHOUT_SETTINGS = `${WITHOUT_HOOKS}${WITHOUT_SUBMODULES}top=$(git rev-parse --show-toplevel) && cd "$top" &&
  own=$(git rev-parse --absolute-git-dir) && common=$(cd "$(git rev-parse --git-common-dir)" && pwd) || exit 1
for part in objects refs packed-refs reftable shallow info; do ln -s "$common/$part" "$v"; done
cp -p "$own/index" "$own"/sharedindex.* "$v" 2>/dev/null
git rev-parse -q --verify HEAD >"$v/HEAD" || echo 'ref: refs/unborn' >"$v/HEAD"
git config -f "$v/config" core.excludesfile "\${XDG_CONFIG_HOME:-$HOME/.config}/git/ignore"
git config --name-only --get-regexp '${KEPT}' | while read -r key; do
  git config -f "$v/config" "$key" "$(git config --path "$key")"
done
export GIT_DIR="$v" GIT_WORK_TREE="$top" GIT_CONFIG_NOSYSTEM=1 HOME="$v" XDG_CONFIG_HOME="$v"
`
