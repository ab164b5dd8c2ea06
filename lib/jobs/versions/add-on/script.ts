/**
 * The run that keeps add-ons as local backups of Home Assistant's Supervisor. Jarvis has no key for the backups that
 * Home Assistant makes before an update. It has the arguments and the report of the run in ../scripts.ts. Sizes in KiB.
 */
import { SUPERVISOR_DATA } from '../../../cluster/inside/home-assistant.ts'
import { LIMIT } from '../../../cluster/inside/script.ts'
import { ASK_HA } from '../../../cluster/inside/supervisor-look.ts'
import { LEAST_FREE_GIB } from '../../trials/home-assistant/conditions.ts'
import { listBackUp, ORDER_ALL } from '../../trials/home-assistant/scripts.ts'
import { KEEPS_FREE_PERCENT, LARGE_DISK } from '../room.ts'
import { defineKeepingRun, RUN_IN } from '../scripts.ts'
import { ID_PREFIX } from './versions.ts'

const NAME_PREFIX = 'Kept_by_Jarvis_'
/** The update and the restore each need the Supervisor's least space after the download of an image. */
const LEAST_FREE = 2 * LEAST_FREE_GIB * 2 ** 20

/**
 * Leaves the newest backup of each wanted version. The content decides which version that is, because a backup also
 * succeeds without its add-on, or after an update that came first.
 */
const SWEEP = `sweep() {
  own=$(ask_ha '[.backups[] | select((.name | startswith("${NAME_PREFIX}")) and .protected == false and .content.homeassistant != true and (.content.addons | length) < 2)] | sort_by(.date) | reverse | .[].slug, " "' backups) || return
  seen=
  for backup in $own; do
    held=$(ask_ha '"${ID_PREFIX}\\(.addons[0].slug)-\\(.addons[0].version) \\(.size * 1024 | floor)"' backups info "$backup") || return
    id=\${held% *}
    if is_among "$id" "$wanted" && ! is_among "$id" "$seen"; then seen="$seen $id"; echo "kept $held"
    else order "backups remove $backup --location=.local" >&2 || return; fi
  done
}
is_among() { case " $2 " in *" $1 "*) ;; *) return 1; esac; }`

/**
 * `back_up` prints why there is no copy, in case the sweep finds none. Only the Supervisor's own file tells whether it
 * stops an add-on for a backup. That file and the folders had other names while apps were called add-ons.
 */
const BACK_UP = `has_room() {
  size=$(du -sk "apps/data/$1" "addons/data/$1" "app_configs/$1" "addon_configs/$1" | awk '{ sum += $1 } END { printf "%.0f", sum }')
  df -Pk . | awk -v size="$size" -v pool="$pool" 'NR == 2 {
    share = ($2 < ${LARGE_DISK / 1024} ? $2 : ${LARGE_DISK / 1024}) * ${KEEPS_FREE_PERCENT} / 100
    fits = size + 0 < pool + 0 && $4 - size >= share && $4 - size >= ${LEAST_FREE}
  } END { exit !fits }'
}
back_up() {
  settings=apps.json; [ -f $settings ] || settings=addons.json
  case $(jq -r --arg slug "$1" '.system[$slug].backup' $settings) in
    cold) echo would-stop ;;
    hot) if has_room "$1"; then order "${listBackUp('$1', `${NAME_PREFIX}$1_$2`)}" >&2; echo failed; else echo no-room; fi ;;
    *) echo failed
  esac
}`

/** The first row about an id counts, so a renewal that fails leaves the former backup as kept. */
export const KEEP_ADD_ONS = defineKeepingRun(
  'add-ons-start',
  `exec 3>>${RUN_IN}/report 2>>${RUN_IN}/errors
${LIMIT}
${ASK_HA}
${ORDER_ALL}
${SWEEP}
${BACK_UP}
pool=$1 wanted=$3; shift 3
cd ${SUPERVISOR_DATA} && sweep >/dev/null || exit
while [ $# -gt 0 ]; do echo "$(back_up "$4" "$5") $2"; shift 5; done >${RUN_IN}/lacking
sweep >&3 || exit
{ cat ${RUN_IN}/lacking; echo inspected; echo 'done'; } >&3`,
)
