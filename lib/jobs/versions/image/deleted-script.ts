/** Creates containers again that an updater has deleted and not replaced, from the records beside their kept images. */
import { guestScript } from '../../../cluster/machine.ts'
import { UNCHANGED } from '../../steps/detached.ts'
import { defineDockerRun, PRELUDE } from '../../updates/images/scripts.ts'
import { HAS_DATA } from './data-script.ts'
import { LOCATE_IMAGE } from './keeper.ts'
import { REPLACE } from './record-script.ts'
import { OBTAIN } from './return-script.ts'

/**
 * Takes lines of `CONTAINER NAME ID IMAGE SOURCE`, and prints `obstacle WORD NAME`. The record of an earlier container
 * could name other data, and Docker would put an empty folder in the place of a missing volume.
 */
const LIST_OBSTACLES = `${HAS_DATA}
list_obstacles() {
  echo "$1" | while read -r container name id _; do
    note=$(locate_image "$id")/.jarvis-$name.note
    if docker container inspect "$name" >/dev/null; then echo "obstacle exists $name"
    elif ! grep -qxF "Id $container" "$note"; then echo "obstacle no-record $name"
    elif grep -qE '^Host "(AutoRemove":true|NetworkMode":"container:)|^Labels "com.docker.swarm' "$note"; then echo "obstacle tied $name"
    else grep '^Data ' "$note" | while read -r _ weights path; do
      has_data "$note" "$weights" "$path" || echo "obstacle no-data $name"
    done
    fi
  done 2>/dev/null
}`

export const INSPECT_DELETED = guestScript(
  'deleted-containers',
  `${[PRELUDE, LOCATE_IMAGE, LIST_OBSTACLES].join('\n')}
within 20 docker ps -q >/dev/null && list_obstacles "$1" && echo end`,
)

/** Docker derives an address that begins with 02:42 from the IP address, which another container may have by now. */
const CREATE_AGAIN = `create_again() {
  ! list_obstacles "$1" | grep . || { echo 'E: The containers or their data have changed meanwhile.'; return ${UNCHANGED}; }
  echo "$1" | while read -r _ name id image source; do obtain "$id" "$image" "$source" || exit; done || return ${UNCHANGED}
  echo "$1" | while read -r _ name id image _; do
    note=$(locate_image "$id")/.jarvis-$name.note next=$name present=$id parent=- volumes= defaults= records=
    grep '^NetworkSettings ' "$note" | while read -r _ network settings; do
      docker network inspect "$network" >/dev/null 2>&1 || post /networks/create "$settings" || exit
    done || exit
    record=$(sed '/^Network /s/"02:42:[^"]*"/""/' "$note")
    give_tag "$id" "$image" && create </dev/null || exit
    said=$(docker start "$name" 2>&1) || { echo "E: $name does not start: $said"; : >"$dir/not-started"; }
  done && [ ! -e "$dir/not-started" ]
}`

export const CREATE_DELETED = defineDockerRun([OBTAIN, REPLACE, LIST_OBSTACLES, CREATE_AGAIN])
