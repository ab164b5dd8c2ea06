/** What systemd and Docker tell about a service, from which its application follows. */
import { isPlainPath } from '../../../base/sanitize.ts'
import { PREFIX } from '../../inside/compose.ts'

export type Traits = {
  /** The Compose project of a container, and its service there. */
  project?: string | undefined
  service?: string | undefined
  image?: string | undefined
  /** The container comes from `docker compose run` or `docker run --rm`, or the unit is a one-shot or has a timer. */
  isOneOff?: boolean | undefined
  /** Docker starts this container at boot. */
  hasPolicy?: boolean | undefined
  networks?: string[] | undefined
  /** The units, Compose services and containers that it starts after, or that its environment names as hosts. */
  uses: string[]
  /** The description and the working directory of a unit. */
  description?: string | undefined
  folder?: string | undefined
  /** The folders from which a web server serves its sites. */
  sites?: string[] | undefined
}

const LABELS = ['project', 'service', 'depends_on', 'oneoff']
  .map((label) => `{{json (index .Config.Labels "${PREFIX}${label}")}}`)
  .join(' ')

/** This is a template for `docker inspect`. Its output must pass through `hosts`. */
export const CONTAINER_TRAITS = `member ${LABELS} {{json .Config.Image}} {{.HostConfig.AutoRemove}}
policy {{.HostConfig.RestartPolicy.Name}}
{{range $name, $_ := .NetworkSettings.Networks}}network {{json $name}}
{{end}}{{range .Config.Env}}env {{json .}}
{{end}}`

export const LIST_PEERS = `docker ps --all --format '{{.Names}} {{.Label "${PREFIX}service"}}'`

/** The environment holds passwords, so only the names in `$peers` that it uses as hosts leave the guest. */
export const HOSTS = `hosts() {
  PEERS=$peers awk '
    BEGIN { split(ENVIRON["PEERS"], names); for (i in names) peers[names[i]] = 1 }
    $1 != "env" { print; next }
    {
      key = tolower($0); sub(/=.*/, "", key)
      value = $0; sub(/^[^=]*=/, "", value)
      if (key ~ /(pass[a-z]*|secret|token|key|user(name)?)$/) next
      if (key !~ /host|server|addr|url|uri|endpoint/ && value !~ /:([/][/]|[0-9])/) next
      sub(/.*@/, "", value); gsub("[a-z:+]*://", "", value); gsub("/[^ ,]*", "", value)
      for (i = split(value, words, /[^A-Za-z0-9_.-]+/); i > 0; i--) if (words[i] in peers) print "after", words[i]
    }'
}`

const MEMBER =
  /^member "([\w.-]{0,128})" "([\w.-]{0,128})" "([\w.:,-]{0,2000})" "(\w{0,5})" "([\w./:@-]{1,250})" (\w{4,5})$/m
const MOST_VALUES = 30

const listMatches = (block: string, line: RegExp): string[] =>
  [...new Set([...block.matchAll(line)].map(([, value = '']) => value))].slice(0, MOST_VALUES)

/** Returns undefined if neither systemd nor Docker has described the service. */
export const parseTraits = (block: string): Traits | undefined => {
  const uses = listMatches(block, /^after ([\w.@-]{1,128})$/gm)
  const [, project, service, dependsOn = '', oneOff, image, autoRemove] = MEMBER.exec(block) ?? []
  if (image) {
    // Compose writes `db:service_healthy:false,redis:service_started:false`.
    const needed = dependsOn.split(',').map((entry) => entry.replace(/:.*/, ''))
    return {
      project: project || undefined,
      service: service || undefined,
      image,
      isOneOff: oneOff === 'True' || autoRemove === 'true',
      hasPolicy: /^policy (?:always|unless-stopped)$/m.test(block),
      networks: listMatches(block, /^network "([\w.-]{1,128})"$/gm),
      uses: [...new Set([...needed, ...uses])].filter(Boolean).sort(),
    }
  }
  if (!/^load loaded$/m.test(block)) return undefined
  return {
    isOneOff: /^job$/m.test(block),
    description: /^description ([\w .+-]{1,60})/m.exec(block)?.[1],
    folder: listMatches(block, /^folder (.{1,200}?)\/?$/gm).find(isPlainPath),
    sites: listMatches(block, /^site (.{1,200})$/gm).filter(isPlainPath),
    uses: uses.sort(),
  }
}
