/** Creates a container anew from Docker's record of it. That record has passwords, so it never leaves the guest. */
import { KEPT_IN } from '../../../cluster/changes/types.ts'
import { PREFIX } from '../../../cluster/inside/compose.ts'

/** Each line of a record has a section, and then one member of a JSON object or array. */
const printMember = (section: string): string =>
  `${section} {{json $key}}:{{json $value}}{{println}}`
const printMembers = (section: string): string =>
  `{{range $key, $value := index .Config "${section}"}}${printMember(section)}{{end}}`
const printElements = (parent: string, section: string): string =>
  `{{range index ${parent} "${section}"}}${section} {{json .}}{{println}}{{end}}`

/** Only the raw JSON has `.Id`, so Docker gives the template maps, which also hold the fields of future versions. */
const OF_IMAGE = [
  'Id {{.Id}}{{println}}',
  '{{range $key, $value := .Config}}{{if not (eq $key "Image" "Env" "Labels" "Volumes" "ExposedPorts" "Healthcheck")}}',
  `${printMember('Config')}{{end}}{{end}}`,
  printElements('.Config', 'Env'),
  ...['Labels', 'Volumes', 'ExposedPorts', 'Healthcheck'].map(printMembers),
].join('')

const ENDPOINT = ['IPAMConfig', 'Links', 'Aliases', 'MacAddress', 'DriverOpts', 'GwPriority']
  .map((field) => `"${field}":{{json (index $value "${field}")}}`)
  .join(',')

const OF_CONTAINER = [
  OF_IMAGE,
  '{{range .Mounts}}{{if eq .Type "volume"}}Volume {{.Name}} {{.RW}} {{json .Destination}}{{println}}{{end}}{{end}}',
  `{{range $key, $value := .HostConfig}}{{if not (eq $key "Binds" "Mounts")}}${printMember('Host')}{{end}}{{end}}`,
  printElements('.HostConfig', 'Binds'),
  printElements('.HostConfig', 'Mounts'),
  '{{range $key, $value := .HostConfig.PortBindings}}Published {{json $key}}:{}{{println}}{{end}}',
  `{{range $key, $value := .NetworkSettings.Networks}}Network {{$key}} { ${ENDPOINT} }{{println}}{{end}}`,
].join('')

export const PRINT_RECORD = `print_record() { docker container inspect --format '${OF_CONTAINER}' "$1"; }`

/**
 * Docker mixes the defaults of an image into the record, so those of the present image are left out, unless the
 * container had the same value with the wanted image. An entry point of the owner's switches the default command off.
 * Compose names an image by its id or by a digest, depending on its version and the store, so its own label is reused.
 * An anonymous volume is mounted by its name, which has 64 hexadecimal digits.
 */
const PRINT_REQUEST = `print_request() {
  { printf '%s\\n' "$defaults" | sed 's/^/default /'
    cat "$(locate_image "$id")/$name.record" "$records/$id" 2>/dev/null | sed 's/^/former /'
    printf '%s\\n' "$record"
  } | awk -v image="$image" -v id="$id" -v present="$present" -v parent="$parent" -v volumes="$volumes" '
    function add(section, text) { all[section] = all[section] (all[section] == "" ? "" : ",") text }
    BEGIN { for (i = split(volumes, pairs); i > 0; i--) mounted[substr(pairs[i], 66)] = substr(pairs[i], 1, 64) }
    { text = substr($0, length($1) + 2) }
    $1 == "default" { given[text]; next }
    /^former Labels "${PREFIX}image":/ { label = substr(text, length($2) + 2) }
    $1 == "former" { delete given[text]; next }
    $1 == "Id" { short = substr($2, 1, 12) }
    /^Config "Cmd":/ { command = text }
    $0 in given { next }
    /^Config "Entrypoint":[[]/ && command { add("Config", command) }
    /^Config "Hostname":/ && (parent != "-" || index(text, short)) { next }
    /^Labels "${PREFIX}image":/ && present != id { text = label ? label : "\\"${PREFIX}image\\":\\"" id "\\"" }
    /^Host "NetworkMode":/ { split(text, words, "\\""); mode = words[4]; if (parent != "-") text = "\\"NetworkMode\\":\\"container:" parent "\\"" }
    $1 == "Volume" && length($2) == 64 && $2 !~ /[^0-9a-f]/ {
      path = substr(text, index(text, "\\"") + 1); sub(/"$/, "", path)
      if (!(path in mounted)) mounted[path] = $2
      if ($3 == "false") options[path] = ":ro"
    }
    $1 == "Binds" || $1 == "Mounts" {
      path = text; sub($1 == "Binds" ? "^[^:]*:" : ".*\\"Target\\":\\"", "", path); sub("/?[:\\"].*", "", path)
      if (path in mounted) next
    }
    $1 == "Network" { if ($2 == mode) add($1, "\\"" $2 "\\":" substr(text, length($2) + 2)); next }
    $1 == "ExposedPorts" && parent != "-" { next }
    { add($1 == "Published" ? "ExposedPorts" : $1, text) }
    END {
      for (path in mounted) add("Binds", "\\"" mounted[path] ":" path options[path] "\\"")
      add("Config", "\\"Image\\":\\"" image "\\"")
      if (all["Healthcheck"]) add("Config", "\\"Healthcheck\\":{" all["Healthcheck"] "}")
      print "{" all["Config"] ",\\"Env\\":[" all["Env"] "],\\"Labels\\":{" all["Labels"] "},"
      print "\\"Volumes\\":{" all["Volumes"] "},\\"ExposedPorts\\":{" all["ExposedPorts"] "},"
      print "\\"HostConfig\\":{" all["Host"] ",\\"Binds\\":[" all["Binds"] "],\\"Mounts\\":[" all["Mounts"] "]},"
      print "\\"NetworkingConfig\\":{\\"EndpointsConfig\\":{" all["Network"] "}}}"
    }'
}`

/** Takes a path of Docker's API and a body. Docker cancels a request whose input ends, so that stays open until the answer. */
const POST = `post() {
  : >"$dir/answer"
  # shellcheck disable=SC2094 # The sender only waits for the answer.
  { printf 'POST %s HTTP/1.0\\r\\nHost: docker\\r\\nContent-Type: application/json\\r\\nContent-Length: %s\\r\\n\\r\\n%s' "$1" "\${#2}" "$2"
    until [ -s "$dir/answer" ]; do sleep 0.1; done
  } | { within 600 docker system dial-stdio; echo; } >"$dir/answer"
  grep -q '^HTTP/1.. 20' "$dir/answer" || { echo "E: Docker refuses to create $name again: $(sed -n 's/^{"message":"\\(.*\\)"}/\\1/p' "$dir/answer")"; return 1; }
}`

/** Before version 25, Docker creates a container with only one network. */
const CREATE = `create() {
  post "/containers/create?name=$next" "$(print_request)" || return
  mode=$(docker container inspect --format '{{.HostConfig.NetworkMode}}' "$next")
  for network in $(print_record "$next" | awk '$1 == "Network" { print $2 }'); do
    { [ "$network" = "$mode" ] && printf '%s\\n' "$record" | grep -q "^Network $mode "; } || docker network disconnect "$network" "$next" || return
  done
  printf '%s\\n' "$record" | sed -n 's/^Network //p' | while read -r network endpoint; do
    [ "$network" = "$mode" ] || post "/networks/$network/connect" "{\\"Container\\":\\"$next\\",\\"EndpointConfig\\":$endpoint}" || exit
  done
}`

/**
 * `replace` reads `$name`, the wanted `$id` and `$image`, the `$parent` whose network it shares or `-`, and `$volumes`
 * as `NAME:PATH`. The container is removed only once its successor exists. The record is read after the stop, when it
 * has lost the addresses that Docker had chosen. The last record stays for the undo.
 */
export const REPLACE = `${[PRINT_RECORD, PRINT_REQUEST, POST, CREATE].join('\n')}
replace() {
  next=$name-jarvis-next records=${KEPT_IN}/containers/$name
  present=$(docker container inspect --format '{{.Image}}' "$name") || return
  docker rm "$next" >/dev/null 2>&1
  if [ "$present" != "$id" ] || [ "$parent" != - ]; then
    defaults=$(docker image inspect --format '${OF_IMAGE}' "$present") && docker stop "$name" || return
    if ! { record=$(print_record "$name") && create && docker rm "$name"; }; then
      docker rm "$next" >/dev/null 2>&1; docker start "$name"; return 1
    fi
    docker rename "$next" "$name" || return
    (umask 077; rm -rf "$records"; mkdir -p "$records" && printf '%s\\n' "$record" >"$records/$present")
  fi
  docker start "$name"
}`
