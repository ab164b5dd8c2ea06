/** The scripts that ask Home Assistant's Supervisor, and give it orders through `ha`. */
import { LIST_BACKUPS } from '../../../cluster/changes/services/supervised.ts'
import { CORE, IS_HOME_ASSISTANT_OS } from '../../../cluster/inside/home-assistant.ts'
import { LIMIT } from '../../../cluster/inside/script.ts'
import { SUPERVISOR } from '../../../cluster/inside/supervisor-look.ts'
import { guestScript } from '../../../cluster/machine.ts'
import { detachedScript } from '../../steps/detached.ts'

/** In Home Assistant OS, /var is 32 MB of memory. */
export const KEPT_ON_DATA_DISK = '/mnt/data/jarvis-kept'
export const RUNS_ON_DATA_DISK = '/mnt/data/jarvis-runs'

export const READ_SUPERVISOR = guestScript(
  'supervisor-state',
  `exec 2>/dev/null
${LIMIT}
${SUPERVISOR}
supervisor
echo end`,
)

export const READ_BACKUPS = guestScript(
  'supervisor-backups',
  `exec 2>/dev/null
${LIMIT}
${LIST_BACKUPS}
list_backups "$1"
echo end`,
)

export const READ_LOG = guestScript('supervisor-log', 'exec ha "$@"')

export const listBackUp = (slug: string, name: string): string[] => [
  `backups new --name ${name} --location=.local --app ${slug}`,
]

export const CHECK_CONFIGURATION = 'core check'
const BAD_CONFIGURATION =
  'The configuration has not passed "ha core check", so Jarvis has not restarted Home Assistant.'
const NO_ANSWER = 'The Supervisor has not answered.'

/**
 * `order_all` takes commands of `ha`, each as one argument, and ends at the first that fails. A last command that begins
 * with `finally` runs in any case, and the judge sees whether it has worked. The errors of a check or of an add-on's
 * options quote files, so those quotes stay in the guest.
 */
export const ORDER_ALL = `set -f
order() {
  answer=$(ha $1 --raw-json </dev/null 2>/dev/null)
  case $(printf %s "$answer" | jq -r .result 2>/dev/null):$1 in
    ok:*) return ;;
    'error:${CHECK_CONFIGURATION}') echo '${BAD_CONFIGURATION}' ;;
    error:*) printf %s "$answer" | jq -r .message | sed 's/ Got .*//; q' | cut -c 1-300 ;;
    *) echo '${NO_ANSWER}'
  esac
  return 1
}
order_all() {
  failed=0
  for command; do
    case $command in
      finally*) order "\${command#finally }" >/dev/null ;;
      *) [ $failed = 1 ] || { echo "ha $command"; order "$command"; } || failed=1
    esac
  done
  return $failed
}`

export const ORDER = guestScript('supervisor-order', `${ORDER_ALL}\norder_all "$@"`)

export const ORDER_DETACHED = detachedScript(
  'supervisor-run',
  `dir=$1; shift; umask 077; chmod 700 "$dir"
${ORDER_ALL}
order_all "$@" >"$dir/log"
echo $? >"$dir/exit"`,
  RUNS_ON_DATA_DISK,
)

/** Takes `start` or `stop`, and a container. Fails only if that container does not belong to a Supervisor. */
export const SWITCH_SUPERVISED = `switch_supervised() {
  ${IS_HOME_ASSISTANT_OS} || return
  case $2 in ${CORE}) ha core "$1" ;; addon_*|app_*) ha addons "$1" "\${2#*_}" ;; *) return 1; esac
  return 0
}`
