/** The read-only scripts that find database servers, take checksums of their tables, and tell which of them an application names. */
import { FIND_REDIS_PASSWORD } from '../../../inside/redis-password.ts'
import { LIMIT } from '../../../inside/script.ts'
import { guestScript } from '../../../machine.ts'
import { KEYS, SAMPLED_ROWS } from './types.ts'

/**
 * `find_server unit|container NAME` prints `PROGRAM PID` for the oldest process of a database server in that service.
 * A node also sees the processes of its guests, below the cgroup /lxc.
 */
export const FIND_SERVER = `find_server() (
  set +f
  group=/$2
  [ "$1" = unit ] || group=$($limit docker container inspect --format '{{.Id}}' "$2") || exit
  grep -xE 'postgres|postmaster|mariadbd|mysqld|redis-server|valkey-server|mongod|sqlservr' /proc/[0-9]*/comm /dev/null | tr '/:' '  ' | while read -r _ pid _ program; do
    grep -v ':/lxc/' "/proc/$pid/cgroup" | grep -qF -e "$group" && echo "$(cut -d ' ' -f 22 "/proc/$pid/stat") $program $pid"
  done | sort -n | head -n 1 | cut -d ' ' -f 2-
)`

/**
 * The planner would call an application's functions as superuser, if an index, a constraint or the partitions of a table
 * use them, so such a table gets no sample. A row moves with each update, so only the primary key finds it again.
 */
const OF_POSTGRESQL = `with own_code as (
  select objid from pg_depend where refclassid in ('pg_proc'::regclass, 'pg_operator'::regclass) and refobjid >= 16384
    and classid in ('pg_class'::regclass, 'pg_constraint'::regclass, 'pg_statistic_ext'::regclass))
select format('select %L, coalesce(string_agg(left(md5(row(r.*)::text), 6), '',''), ''-''), %L from (%s) r',
  concat('table ', left(md5(string_agg(concat(attname, ' ', typname), ',' order by attname)), 8)),
  regexp_replace(c.oid::regclass::text, '^public[.]|[[:cntrl:]]', '', 'g'),
  case when relhassubclass or c.oid in (select refobjid from pg_depend join own_code using (objid) union table own_code)
    then 'select where false'
    else format('select %s from only %s %s limit ${SAMPLED_ROWS}',
      string_agg(quote_ident(attname), ',' order by attname) filter (where typcategory <> 'D'), c.oid::regclass,
      'order by ' || string_agg(quote_ident(attname), ',' order by array_position(conkey, attnum)) filter (where attnum = any(conkey)))
  end)
from pg_class c join pg_attribute on attrelid = c.oid and attnum > 0 and not attisdropped join pg_type t on t.oid = atttypid
  left join pg_constraint on conrelid = c.oid and contype = 'p'
where relkind in ('r', 'p') and relpersistence = 'p' and c.oid >= 16384 and c.oid not in (select inhrelid from pg_inherits)
group by c.oid, relhassubclass \\gexec`

/** The fourth and fifth line of postmaster.pid hold the port and the folder of the socket. Bitnami's variables begin with POSTGRESQL. */
const ASK_POSTGRESQL = `user=\${POSTGRES_USER:-\${POSTGRESQL_USERNAME:-$(cat "\${POSTGRES_USER_FILE:-/dev/null}")}}
export PGUSER="\${user:-postgres}" PGPASSWORD="\${POSTGRES_PASSWORD:-$POSTGRESQL_PASSWORD}" PGCLIENTENCODING=UTF8 PGPORT="$1" PGHOST="$2" PATH="$3:$PATH"
export PGOPTIONS='-c default_transaction_read_only=on -c search_path=pg_catalog -c lock_timeout=2s -c statement_timeout=10s -c synchronize_seqscans=off'
ask() { psql -XqAtw -F ' ' -v ON_ERROR_STOP=1 "$@"; }
names=$(ask -d postgres -c "select datname from pg_database where datallowconn and not datistemplate and datname ~ '^[[:alnum:]_.-]+$'") || exit
for name in $names; do echo "database $name"; printf '%s\\n' "$4" | PGDATABASE=$name ask || exit; done`

/** Names with other characters are left out, because the client would read the statements that are built from them. */
const OF_MARIADB = `set session group_concat_max_len = 65535;
select concat('select ''database ', table_schema, '''; select ''table ',
  crc32(group_concat(column_name, ' ', data_type order by column_name)), ''', coalesce(group_concat(r), ''-''), ''', table_name,
  ''' from (select crc32(concat_ws('','', 0',
  coalesce(group_concat(if(data_type regexp 'date|time', null, concat(', crc32(\`', column_name, '\`)')) order by column_name separator ''), ''),
  ')) r from \`', table_schema, '\`.\`', table_name, '\` limit ${SAMPLED_ROWS}) s;')
from information_schema.columns
where table_schema not in ('mysql', 'sys', 'information_schema', 'performance_schema')
  and concat(table_schema, table_name, column_name) regexp '^[[:alnum:]_ .-]+$'
  and (table_schema, table_name) not in (select table_schema, table_name from information_schema.views)
group by table_schema, table_name`

/** A unit lets root in through its socket. The environment of a container has the password of root or of its one user. */
const ASK_MARIADB = `user=root password=\${MARIADB_ROOT_PASSWORD:-$MYSQL_ROOT_PASSWORD}
[ -n "$password" ] || password=$(cat "\${MARIADB_ROOT_PASSWORD_FILE:-\${MYSQL_ROOT_PASSWORD_FILE:-/dev/null}}")
[ -n "$password" ] || user=\${MARIADB_USER:-\${MYSQL_USER:-root}} password=\${MARIADB_PASSWORD:-$MYSQL_PASSWORD}
client=$(command -v mariadb || command -v mysql) || exit
ask() { HOME=/root MYSQL_PWD=$password "$client" -u "$user" -BNr --default-character-set=utf8mb4 --init-command='set lock_wait_timeout = 2'; }
statements=$(printf '%s\\n' "$1" | ask) && printf '%s\\n' "$statements" | ask`

/** A script holds up all other clients of Redis, by about 0.1 s for this many keys (measured on a busy machine). */
const MOST_KEYS = 20_000

/**
 * The keys that never expire form a table for each type and first word. The rest of a name may be a secret, so its rows
 * are the eight lowest checksums of the names.
 */
const OF_REDIS = `local lines, groups, left = { 'database redis' }, {}, ${MOST_KEYS}
for number, keys, expiring in redis.call('info', 'keyspace'):gmatch('db(%d+):keys=(%d+),expires=(%d+)') do
  local cursor = keys ~= expiring and '0'
  redis.call('select', number)
  while cursor do
    local page = redis.call('scan', cursor, 'count', 1000)
    cursor, left = page[1] ~= '0' and page[1], left - #page[2]
    if left < 0 then return {} end
    for _, key in ipairs(page[2]) do
      if redis.call('ttl', key) == -1 then
        local group = string.format('%s/%.30s* (%s)', number, key:match('^[%a_-]+[:.]') or '', redis.call('type', key).ok)
        local rows, sum = groups[group] or {}, redis.sha1hex(key):sub(1, 8)
        if not rows[8] or sum < rows[8] then rows[math.min(#rows + 1, 8)] = sum; table.sort(rows) end
        groups[group] = rows
      end
    end
  end
end
for group, rows in pairs(groups) do lines[#lines + 1] = 'table ${KEYS} ' .. table.concat(rows, ',') .. ' ' .. group end
return lines`

/** Takes the address from the title of the process, such as `*:6379` or `unixsocket:PATH`. */
const ASK_REDIS = `client=$(command -v redis-cli || command -v valkey-cli) || exit
case $1 in
  unixsocket:*) set -- -s "\${1#*:}" eval "$2" 0 ;;
  [*]:*|0.0.0.0:*) set -- -p "\${1##*:}" eval "$2" 0 ;;
  *:*) set -- -h "\${1%:*}" -p "\${1##*:}" eval "$2" 0 ;;
  *) set -- eval "$2" 0
esac
"$client" "$@"`

/** These texts become the arguments of `READ_TABLES`, so that no shell has to quote them. */
export const QUESTIONS = [
  ASK_POSTGRESQL,
  OF_POSTGRESQL,
  ASK_MARIADB,
  OF_MARIADB,
  ASK_REDIS,
  OF_REDIS,
]

/**
 * Takes `unit` or `container`, the name, and `QUESTIONS`. Prints `database NAME` and then its rows `table COLUMNS ROW,ROW NAME`.
 * It ends with `end` only if it has read all of them, and prints only `down` if the server has no process.
 */
export const READ_TABLES = guestScript(
  'data-tables',
  `exec 2>/dev/null </dev/null
${LIMIT}
${FIND_SERVER}
${FIND_REDIS_PASSWORD}
kind=$1 name=$2
found=$(find_server "$kind" "$name"); pid=\${found#* }
run_as() {
  user=$1; shift
  if [ "$kind" = unit ]; then cd / && timeout -s KILL 40 setpriv --reuid "$user" --regid "$(id -g "$user" || echo "$user")" --clear-groups sh -c "$@"
  else timeout -s KILL 40 docker exec -e REDISCLI_AUTH -u "$user" "$name" sh -c "$@"; fi
}
case $found in
  post*) program=$(readlink "/proc/$pid/exe")
    run_as "$(awk '$1 == "Uid:" { print $2 }' "/proc/$pid/status")" "$3" sh \\
      "$(sed -n 4p "/proc/$pid/cwd/postmaster.pid")" "$(sed -n 5p "/proc/$pid/cwd/postmaster.pid")" "\${program%/*}" "$4" ;;
  mariadbd*|mysqld*) run_as 0 "$5" sh "$6" ;;
  redis*|valkey*) find_password "$kind" "$name"; [ -z "$password" ] || export REDISCLI_AUTH="$password"
    run_as 0 "$7" sh "$(tr '\\0' ' ' <"/proc/$pid/cmdline" | cut -d ' ' -f 2)" "$8" | grep -E '^(database|table) ' ;;
  '') echo down; false ;;
  *) false
esac && echo end`,
)

/**
 * Takes `unit` or `container`, the name, and the places of its program. Its input has lines `word WORD` and `file PATH`.
 * Prints `named WORD` for each word in those files, at the top of its code, in its command or in its environment.
 */
export const FIND_WORDS = guestScript(
  'data-words',
  `exec 2>/dev/null
${LIMIT}
kind=$1 name=$2; shift 2
given=$(cat)
{
  if [ "$kind" = unit ]; then $limit systemctl show -p Environment,ExecStart -- "$name"
  else $limit docker container inspect --format '{{.Config.Env}} {{.Args}}' "$name"; fi
  { printf '%s\\n' "$given" | sed -n 's/^file //p'
    for place; do $limit find "$place" -xdev -maxdepth 2 -name node_modules -prune -o -type f -size -64k -print; done | head -n 200
  } | tr '\\n' '\\0' | $limit xargs -0r grep -hI .
} | grep -owF -e "$(printf '%s\\n' "$given" | sed -n 's/^word //p')" | sort -u | sed 's/^/named /'
echo end`,
)
