/**
 * On a node, root's `authorized_keys` is a link into /etc/pve/priv, and vanishes with pve-cluster. sshd also reads
 * `authorized_keys2`, so Jarvis keeps a line there. These scripts never follow the link, and so do not know how the
 * owner has narrowed the first line. The spare one therefore admits only the address that has just logged in.
 */

/** This comment tells the line that Jarvis may replace from one that the owner or the installer has written. */
const COMMENT = 'spare jarvis'

/** Ends the script if no line is needed. Each argument is a public key of Jarvis, as its type and its base64. */
const END_IF_KEPT = `[ -L ~/.ssh/authorized_keys ] || { echo kept; exit; }
file=~/.ssh/authorized_keys2 address=\${SSH_CONNECTION%% *}
describe() { printf 'from="%s",restrict,pty %s ${COMMENT}\\n' "$address" "$1"; }
for key; do
  if grep -qsxF "$(describe "$key")" "$file" || grep -sF "$key" "$file" | grep -qvE '^ *#| ${COMMENT}$'; then echo kept; exit; fi
done`

export const ASK_SPARE_KEY = `# jarvis ask-spare-key
${END_IF_KEPT}
echo missing`

/** Of the keys of an agent, the node may admit only some. A full disk must not shorten the file, so sed replaces it. */
export const COPY_SPARE_KEY = `# jarvis copy-spare-key
${END_IF_KEPT}
fail() { echo "$1. Add the line of Jarvis to $file by hand" >&2; exit 1; }
[ $# = 1 ] || fail 'Jarvis does not know which key of its agent the node admits'
case $address in ''|*[!0-9A-Za-z.:%]*) fail 'sshd does not tell the address of Jarvis'; esac
if sshd -T -C "user=$(id -un),addr=$address" 2>/dev/null | grep '^authorizedkeysfile ' | grep -qv authorized_keys2; then
  echo 'sshd would not read the key. Add .ssh/authorized_keys2 to its option AuthorizedKeysFile' >&2; exit 1
fi
umask 077
[ ! -e "$file" ] || sed -i --follow-symlinks -e "\\\\|^from=.* $1 ${COMMENT}\\$|d" -e '$a\\' "$file" || exit
describe "$1" >>"$file"`

/** Returns the command that runs one of these scripts for the keys in these lines of `authorized_keys`. */
export const buildKeyCommand = (script: string, lines: readonly string[]): string[] => [
  'sh',
  '-c',
  script,
  'sh',
  ...lines.flatMap((line) => line.match(/[\w@.-]+ AAAA[\w+/=]+/g) ?? []),
]
