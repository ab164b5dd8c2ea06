/** Keeps the files with secrets out of the copy of a program. Code is never left out, because the program could not go back. */
import { ENV_FILE, OWN_SETTINGS, SHIPPED_FOLDERS, TREE } from '../../changes/programs/listing.ts'

const LARGEST_SETTINGS = 65_536

/** Settings can have any name, so each small file beside the code is read, unless it belongs to a dependency or to the assets. */
const SUSPECT = String.raw`BEGIN { FS = "\t" }
{ depth = split($5, names, "/"); is_shipped = $5 ~ /${TREE}/ }
{ for (i = 4; i < depth; i++) if (names[i] ~ /${SHIPPED_FOLDERS}/) is_shipped = 1 }
$1 == "asset" && !is_shipped && $2 <= ${LARGEST_SETTINGS} || ($1 == "asset" || $1 == "part") && $5 ~ /${ENV_FILE}/ { print substr($5, 2) }`

/** A key may be all that its file holds, so these names count without a look inside. */
const NAMED = `${ENV_FILE}|${OWN_SETTINGS}|/[.]?(secret|credential|token|passw(or)?d)s?([./]|$)|[._](key|p12|pfx|jks|keystore|secret|token)$|/[.](pgpass|netrc|htpasswd)$`
/** A value must have a digit or a sign, or be long, because translations also have an entry for the word "password". */
const WRITTEN = `PRIVATE KEY-----|://[^ /:]*:[^ /]+@|(pass(word|wd|phrase)?|secret|token|key)[^[:alnum:]]? ?[:=>]+ *[^[:alnum:] ]?([[:alpha:]]*[0-9!@#%+][^ ]{3}|[[:alnum:]_-]{20})`

/**
 * `find_secrets` reads an archive on its input, and prints the suspects that hold secrets. `drop_secrets` takes
 * those files out of the lists of a copy. `clean_copy` does all that for a copy that an earlier Jarvis has made.
 * The manifest keeps its time, because going back finds parked data and the application's own files by it.
 */
export const LEAVE_OUT_SECRETS = String.raw`exactly='--no-recursion --no-unquote --verbatim-files-from'
list_suspects() { awk '${SUSPECT}' manifest >.jarvis-suspects; }
find_secrets() {
  [ -s .jarvis-suspects ] || return 0
  named='${NAMED.replaceAll('\\/', '/')}' written='${WRITTEN}' tar -x $exactly -T .jarvis-suspects --to-command='
    if printf "/%s\n" "$TAR_FILENAME" | grep -qiE "$named" || grep -qIiE "$written"; then printf "/%s\n" "$TAR_FILENAME"; fi'
}
drop_secrets() {
  awk -F '\t' 'FILENAME != "manifest" { secret[$0]; next } !($5 in secret)' .jarvis-secrets manifest >.jarvis-rest &&
    touch -r manifest .jarvis-rest && mv .jarvis-rest manifest &&
    { grep -vxFf .jarvis-secrets members >.jarvis-rest; mv .jarvis-rest members; } && : >.jarvis-no-secrets
}
clean_copy() {
  list_suspects && gzip -dc program.tar.gz | find_secrets >.jarvis-secrets || return
  [ -s .jarvis-secrets ] || { : >.jarvis-no-secrets; return; }
  [ "$(df -Pk . | awk 'NR == 2 { print $4 }')" -gt $(($(cat size) / 512)) ] || return
  cut -c2- .jarvis-secrets >.jarvis-suspects
  { gzip -dc program.tar.gz | tar --delete $exactly -T .jarvis-suspects || : >.jarvis-failed; } | gzip -1 >.jarvis-archive &&
    [ ! -e .jarvis-failed ] && mv .jarvis-archive program.tar.gz && stat -c %s program.tar.gz >size && drop_secrets && seal .
  rm -f .jarvis-archive .jarvis-failed
}`
