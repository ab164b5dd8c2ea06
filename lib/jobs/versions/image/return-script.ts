/** The detached run that brings an image back into a guest, and gives it to its containers. */
import { UNCHANGED } from '../../steps/detached.ts'
import { defineDockerRun, RESERVE } from '../../updates/images/scripts.ts'
import { ARCHIVE, LOCATE_IMAGE, LOCATE_STORE } from './keeper.ts'
import { REPLACE } from './record-script.ts'

/**
 * `obtain` takes the id of an image, its name, and its `REPOSITORY@DIGEST` or `-`. The registry comes before the archive,
 * because a loaded image lacks the digest by which its updates are found. A load needs room for the archive twice.
 * The containerd store exports packed layers, so the size that was measured for the copy (KiB) may be larger.
 */
export const OBTAIN = `${LOCATE_IMAGE}
${LOCATE_STORE}
has_image() { docker image inspect "$1" >/dev/null 2>&1; }
load() {
  gzip -t "$1" 2>/dev/null || { echo "E: The kept copy of $2 is damaged."; return 1; }
  df -Pk "$(locate_store)" | awk -v bytes="$(gzip -dc "$1" | wc -c)" -v size="$(cut -d ' ' -f 2 "\${1%/*}/.jarvis-kind" 2>/dev/null)" '
    NR == 2 { exit $4 < bytes / 512 + ${RESERVE} || $4 < size + ${RESERVE} }' ||
    { echo "E: Docker has no room to load the kept copy of $2."; return 1; }
  docker image load -q -i "$1"
}
obtain() (
  archive=$(locate_image "$1")/${ARCHIVE} pulled=
  has_image "$1" || [ "\${3:--}" = - ] || pulled=$(pull "$2 $3")
  has_image "$1" || [ ! -f "$archive" ] || load "$archive" "$2"
  has_image "$1" || { echo "$pulled"; echo "E: That version of $2 has been deleted from the guest."; exit 1; }
)
give_tag() { echo "$2" | grep -qE '@|^(sha256:)?[0-9a-f]{12,64}$' || docker tag "$1" "$2"; }`

/**
 * `$1`: lines of `CONTAINER SERVICE ID IMAGE SOURCE`. Then the words of the project, and what `up` gets. Watchtower copies
 * the label in which Compose has noted the former image, so Compose would see no reason to recreate the container.
 */
const FORMER = `former() {
  echo "$1" | while read -r container service id image source; do
    obtain "$id" "$image" "$source" || exit
    docker container inspect "$container" >/dev/null || { echo "E: The container of $service has been replaced meanwhile."; exit 1; }
    compose "$2" config --images "$service" </dev/null | sed 's/:latest$//' | grep -qxF "\${image%:latest}" ||
      { echo "E: The files of $service do not name the image $image."; exit 1; }
  done || return ${UNCHANGED}
  echo "$1" | while read -r container service id image source; do give_tag "$id" "$image" || exit; done || return 1
  up "$2" "--force-recreate $3"
}`

/** `$1`: lines of `CONTAINER NAME ID IMAGE SOURCE PARENT VOLUMES`, as `replace` reads them. One failure does not leave the others down. */
const FROM_RECORDS = `from_records() {
  echo "$1" | while read -r container name id image source _; do
    obtain "$id" "$image" "$source" || exit
    docker container inspect "$container" >/dev/null || { echo "E: The container $name has been replaced meanwhile."; exit 1; }
  done || return ${UNCHANGED}
  echo "$1" | {
    code=0
    while read -r container name id image source parent volumes; do { give_tag "$id" "$image" && replace; } </dev/null || code=1; done
    return $code
  }
}`

/**
 * `$1`: lines of `NAME RAN ID FORMER_IDS`, as Jarvis found the containers. Then one of the runs above. A later image may have
 * migrated the data, and a stop deletes a container of `--rm`. A container that was found down need not start.
 */
const UNDO = `undo() {
  found=$1; shift
  echo "$found" | while read -r name _ ids; do
    present=$(docker container inspect --format '{{if .HostConfig.AutoRemove}}temporary{{else}}{{.Image}}{{end}}' "$name") || continue
    case $ids in *"$present"*) ;; *) echo "E: The container $name has been replaced meanwhile."; exit 1; esac
  done || return ${UNCHANGED}
  "$@" && return
  failure=$?
  echo "$found" | while read -r name ran id _; do
    case $(docker container inspect --format '{{.Image}} {{.State.Running}}' "$name") in "$id true"|"$id $ran") ;; *) exit "$failure"; esac
  done
}`

/** Its first argument is `former`, `from_records` or `undo`. */
export const RETURN_IMAGES = defineDockerRun([OBTAIN, FORMER, REPLACE, FROM_RECORDS, UNDO])
