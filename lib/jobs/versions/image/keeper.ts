/** Keeps an image as an archive. A tag would survive neither `docker image prune -a` nor Watchtower's forced removal. */
import type { Survey } from '../../../cluster/changes/services/types.ts'
import type { InstalledVersion } from '../../../cluster/changes/working-version.ts'
import { hasSupervisor } from '../../../cluster/inside/home-assistant.ts'
import { VERSION_LABEL } from '../../updates/images/scripts.ts'
import { locateVersion, type VersionKeeper } from '../types.ts'
import { PRINT_WEIGHTS } from './data-script.ts'
import { PRINT_RECORD } from './record-script.ts'

export const toVersionId = (imageId: string): string => imageId.replace('sha256:', 'image-')

/** Takes the id of an image, and prints the folder of its copy. */
export const LOCATE_IMAGE = `locate_image() { echo "${locateVersion('image-')}\${1#sha256:}"; }`
export const ARCHIVE = 'image.tar.gz'

/** `locate_store` prints the folder of the images. A containerd that Docker has started itself keeps them in Docker's folder. */
export const LOCATE_STORE = `has_containerd_store() { docker info --format '{{.DriverStatus}}' | grep -q io.containerd; }
locate_store() (
  root=$(docker info --format '{{.DockerRootDir}}')
  if has_containerd_store && [ ! -d "$root/containerd/daemon" ]; then echo /var/lib/containerd; else echo "$root"; fi
)`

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
 * Notes what it takes to create the containers of an image again. Settings and data change without a new image, so each
 * run renews the notes. A note is one file, so it is whole or absent. Its name keeps it out of the checksums.
 */
const NOTE_CONTAINERS = `${PRINT_WEIGHTS}
print_note() {
  record=$(print_record "$1") && printf '%s\\n' "$record" || return
  for network in $(printf '%s\\n' "$record" | awk '$1 == "Network" { print $2 }'); do
    docker network inspect --format 'NetworkSettings {{.Name}} {{json .}}' "$network" || return
  done
  sources=$(docker container inspect --format '{{range .Mounts}}{{println .Source}}{{end}}' "$1") || return
  printf '%s\\n' "$sources" | grep . | while read -r path; do
    weights=$(print_weights "$path") && printf 'Data %s %s\\n' "$weights" "$path" || exit
  done
}
note_containers() {
  docker ps --format '{{.ID}} {{.Names}}' -f "ancestor=$1" | while read -r running user; do
    if print_note "$running" >.jarvis-new; then mv .jarvis-new ".jarvis-$user.note"; fi
  done
  return 0
}
verify() { note_containers "sha256:\${PWD##*image-}"; }`

/** With the containerd store, Docker leaves out a layer whose content it lacks, and reports no error (moby/moby issue 49473). */
const HAS_LAYERS = `has_layers() {
  parts=$(tar -xzOf ${ARCHIVE} manifest.json | tr -d ' \\n' | grep -oE '"Config":"[^"]*"|"Layers":[[][^]]*' | cut -d : -f 2- | grep -oE '[A-Za-z0-9][^",]*') &&
    entries=$(tar -tzf ${ARCHIVE}) && ! printf '%s\\n' "$parts" | grep -qvxF "$entries" && return
  echo 'The export of the image lacks a layer.' >&2; return 1
}`

/**
 * Both take the id of the image and its containers. An image that is saved by its id moves no tag when it is loaded.
 * The classic store first unpacks the image in its own folder, which may lie on another disk. That of containerd streams it.
 */
const functions = `${PRINT_RECORD}
${PRINT_VERSION}
${NOTE_CONTAINERS}
${HAS_LAYERS}
${LOCATE_STORE}
measure() { bytes=$(docker image inspect --format '{{.Size}}' "$1") && echo $((bytes / 1024 + 1)); }
keep() {
  image=$1; shift
  has_containerd_store || df -Pk "$(locate_store)" | awk -v size="$(measure "$image")" 'NR == 2 { exit $4 < 3 * size }' ||
    { echo 'Docker has no room to export the image.' >&2; return 1; }
  print_version "$image" >version || return
  for container; do
    [ "$(docker container inspect --format '{{.Image}}' "$container")" != "$image" ] || print_record "$container" >"$container.record"
  done
  note_containers "$image"
  { docker image save "$image" && : >saved; } | gzip -1 >${ARCHIVE} && rm saved && has_layers
}`

export const imageKeeper: VersionKeeper = { list, functions }
