/** Keeps an image as an archive. A tag would survive neither `docker image prune -a` nor Watchtower's forced removal. */
import type { Survey } from '../../changes/services/types.ts'
import { hasSupervisor } from '../../cluster/inside/home-assistant.ts'
import { VERSION_LABEL } from '../../updates/images/scripts.ts'
import { type InstalledVersion, type Keeper, locateVersion } from '../types.ts'
import { PRINT_RECORD } from './record-script.ts'

export const toVersionId = (imageId: string): string => imageId.replace('sha256:', 'image-')

/** Takes the id of an image, and prints the folder of its copy. */
export const LOCATE_IMAGE = `locate_image() { echo "${locateVersion('image-')}\${1#sha256:}"; }`
export const ARCHIVE = 'image.tar.gz'

/** Takes an image, and fails if it is gone. The official images of databases state their version only in a variable. */
export const PRINT_VERSION = `print_version() {
  said=$(timeout -s KILL 20 docker image inspect --format '{{json .Config}}' "$1") || return
  printf '%s\\n' "$said" |
    grep -oE '"((PG|MARIADB|MYSQL|MONGO|INFLUXDB|REDIS|VALKEY)_VERSION=|${VERSION_LABEL}":")[^" ]+' | sed 's/.*[="]//; q'
}`

const list = ({ services }: Survey): InstalledVersion[] => {
  if (hasSupervisor(services)) return []
  const versions = new Map<string, InstalledVersion>()
  for (const { name, image, traits } of services) {
    if (!image || !traits || traits.isOneOff) continue
    const users = [...(versions.get(image.id)?.services ?? []), name].sort()
    versions.set(image.id, {
      kind: 'image',
      subject: users[0]!,
      id: toVersionId(image.id),
      label: image.version ?? /:(v?\d[\w.-]*)$/.exec(image.tag.split('@')[0]!)?.[1],
      services: users,
      args: [image.id, ...users],
    })
  }
  return [...versions.values()]
}

/**
 * All take the source of a mount. A clean-up may leave folders, hidden files and empty files, so these are no data.
 * A birth time tells a folder from a new one with its name. Editors replace files, and each boot makes the system's
 * folders anew, so these may have `any` birth time.
 * A stamp changes when a file comes or goes: anywhere in an empty folder, and at the top of any other. It is blank if unreadable.
 */
export const READ_MOUNT = `is_empty() {
  [ -d "$1" ] || { [ -f "$1" ] && [ ! -s "$1" ]; return; }
  [ -z "$(timeout 5 find "$1/" -mindepth 1 -name '.*' -prune -o ! -type d ! -empty -print | head -n 1)" ]
}
print_birth() {
  case $1/ in /run/media/*) ;; /dev/*|/proc/*|/run/*|/sys/*|/var/run/*) echo any; return; esac
  [ -d "$1" ] || { echo any; return; }
  timeout 5 stat -c %.9W "$1/" 2>/dev/null | tr -cd 0-9 | grep '[1-9]' || echo unknown
}
print_stamp() (
  depth=0; ! is_empty "$1" || depth=99
  times=$(timeout 5 find -H "$1" -maxdepth "$depth" -exec stat -Lc '%i %.9Y' {} +) && echo "$depth $times" | md5sum | cut -c 1-32
)`

/**
 * Notes what it takes to create the containers of an image again. Settings and data change without a new image, so each
 * run renews the notes. A note is one file, so it is whole or absent. Its name keeps it out of the checksums.
 */
const NOTE_CONTAINERS = `${READ_MOUNT}
print_note() {
  record=$(print_record "$1") && printf '%s\\n' "$record" || return
  for network in $(printf '%s\\n' "$record" | awk '$1 == "Network" { print $2 }'); do
    docker network inspect --format 'NetworkSettings {{.Name}} {{json .}}' "$network" || return
  done
  sources=$(docker container inspect --format '{{range .Mounts}}{{println .Source}}{{end}}' "$1") || return
  printf '%s\\n' "$sources" | grep . | while read -r path; do
    printf 'Data %s %s %s\\n' "$(print_birth "$path")" "$(print_stamp "$path" || echo -)" "$path" || exit
  done
}
note_containers() {
  docker ps --format '{{.ID}} {{.Names}}' -f "ancestor=$1" | while read -r running user; do
    if print_note "$running" >.jarvis-new; then mv .jarvis-new ".jarvis-$user.note"; fi
  done
  return 0
}
verify() { note_containers "sha256:\${PWD##*image-}"; }`

/**
 * Both take the id of the image and its containers. An image that is saved by its id moves no tag when it is loaded.
 * Docker first unpacks the image in its own folder, which may lie on another disk.
 */
const functions = `${PRINT_RECORD}
${PRINT_VERSION}
${NOTE_CONTAINERS}
measure() { bytes=$(docker image inspect --format '{{.Size}}' "$1") && echo $((bytes / 1024 + 1)); }
keep() {
  image=$1; shift
  df -Pk "$(docker info --format '{{.DockerRootDir}}')" | awk -v size="$(measure "$image")" 'NR == 2 { exit $4 < 3 * size }' ||
    { echo 'Docker has no room to export the image.' >&2; return 1; }
  print_version "$image" >version || return
  for container; do
    [ "$(docker container inspect --format '{{.Image}}' "$container")" != "$image" ] || print_record "$container" >"$container.record"
  done
  note_containers "$image"
  { docker image save "$image" && : >saved; } | gzip -1 >${ARCHIVE} && rm saved
}`

export const imageKeeper: Keeper = { list, functions }
