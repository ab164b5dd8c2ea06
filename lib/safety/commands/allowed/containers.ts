/**
 * Docker and Podman: lists, logs and statistics. `inspect` can show secrets, so only states are
 * allowed. The socket of a container engine gives root rights.
 */
import { rewriteDockerFormat } from '../languages/templates.ts'
import { rootOnly } from '../read-only-rule.ts'
import { argumentsOf, type CommandRule, type ParsedArguments } from '../rule.ts'

/** Writes the format anew. `-f` is a filter for most commands, and the format for `inspect`. */
const formatIn =
  (...names: string[]) =>
  ({ flags, operands }: ParsedArguments) => {
    const written = flags.map((flag) =>
      names.includes(flag.name)
        ? { name: flag.name, value: rewriteDockerFormat(flag.value!) ?? '' }
        : flag,
    )
    return written.some((flag) => flag.value === '')
      ? undefined
      : argumentsOf({ flags: written, operands })
  }

const withFormat = { rewrite: formatIn('--format') }

const engine = (name: string): CommandRule[] => [
  rootOnly(
    `${name} ps`,
    '-aqlsn --all --quiet --latest --size --no-trunc -f:text --filter:text --format:text',
    '',
    [
      `${name} ps`,
      `${name} ps -a`,
      `${name} ps -a --format "{{.Names}} {{.Status}}"`,
      `${name} ps --filter status=exited`,
    ],
    [
      `${name} rm -f x`,
      `${name} -H tcp://10.0.0.1 ps`,
      `${name} run x`,
      `${name} ps --format '{{.Labels}}'`,
      `${name} ps --format '{{json .}}'`,
    ],
    withFormat,
  ),
  rootOnly(
    `${name} container ls`,
    '-aqls --all --quiet --no-trunc -f:text --filter:text --format:text',
    '',
    [`${name} container ls -a`],
    [`${name} container prune -f`],
    withFormat,
  ),
  rootOnly(
    `${name} logs`,
    '-t -n:number --tail:number --timestamps --since:time --until:time --details',
    'container',
    [`${name} logs web`, `${name} logs --tail 100 web`, `${name} logs --since 1h web`],
    [`${name} logs -f web`, `${name} logs --follow web`, `${name} exec web df`],
  ),
  rootOnly(
    `${name} stats`,
    '-a --no-stream --all --no-trunc --format:text',
    'container*',
    [`${name} stats --no-stream`, `${name} stats --no-stream --format '{{.Name}} {{.CPUPerc}}'`],
    [`${name} stats`, `${name} stop web`],
    { needs: '--no-stream', ...withFormat },
  ),
  rootOnly(
    `${name} top`,
    '',
    'container',
    [`${name} top web`],
    [`${name} top web e`, `${name} top web -o environ`, `${name} kill web`],
  ),
  rootOnly(
    `${name} port`,
    '',
    'container word?',
    [`${name} port web`],
    [`${name} cp web:/etc/shadow /tmp/x`],
  ),
  rootOnly(`${name} diff`, '', 'container', [`${name} diff web`], [`${name} commit web x`]),
  rootOnly(
    `${name} images`,
    '-aq --all --quiet --digests --no-trunc -f:text --filter:text --format:text',
    'image?',
    [`${name} images`, `${name} images -a`, `${name} images --format '{{.Repository}}:{{.Tag}}'`],
    [`${name} rmi x`, `${name} pull x`],
    withFormat,
  ),
  rootOnly(
    `${name} image ls`,
    '-aq --all --quiet --digests --no-trunc -f:text --filter:text --format:text',
    'image?',
    [`${name} image ls`],
    [`${name} image prune -f`, `${name} image rm x`],
    withFormat,
  ),
  rootOnly(
    `${name} volume ls`,
    '-q --quiet -f:text --filter:text --format:text',
    '',
    [`${name} volume ls`],
    [`${name} volume rm x`, `${name} volume prune -f`],
    withFormat,
  ),
  rootOnly(
    `${name} network ls`,
    '-q --quiet --no-trunc -f:text --filter:text --format:text',
    '',
    [`${name} network ls`],
    [`${name} network rm x`],
    withFormat,
  ),
  rootOnly(
    `${name} network inspect`,
    '',
    'container',
    [`${name} network inspect bridge`],
    [`${name} network connect x y`],
  ),
  rootOnly(
    `${name} version`,
    '--format:text',
    '',
    [`${name} version`, `${name} version --format '{{.Server.Version}}'`],
    [`${name} swarm init`],
    withFormat,
  ),
  rootOnly(`${name} info`, '', '', [`${name} info`], [`${name} login`]),
  rootOnly(
    `${name} system df`,
    '-v --verbose',
    '',
    [`${name} system df`, `${name} system df -v`],
    [`${name} system prune -af`],
  ),
  rootOnly(
    `${name} inspect`,
    '-f:text --format:text --type:word',
    'container+',
    [
      `${name} inspect -f "{{.State.Status}}" web`,
      `${name} inspect --format "{{.RestartCount}}" web`,
      `${name} inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' web`,
    ],
    [
      `${name} inspect web`,
      `${name} inspect -f "{{.Config.Env}}" web`,
      `${name} inspect -f "{{json .}}" web`,
      `${name} inspect -f "{{range .Config.Env}}{{.}}{{end}}" web`,
    ],
    { needs: '-f --format', rewrite: formatIn('-f', '--format') },
  ),
  rootOnly(
    `${name} compose logs`,
    '-t --timestamps --tail:number -n:number --since:time --no-color',
    'container*',
    [`${name} compose logs --tail 50`],
    [`${name} compose logs -f`, `${name} compose -f /tmp/x logs`],
  ),
  rootOnly(
    `${name} compose ls`,
    '-aq --all',
    '',
    [`${name} compose ls`],
    [`${name} compose up -d`, `${name} compose down`],
  ),
  rootOnly(
    `${name} compose ps`,
    '-aq --all',
    'container*',
    [`${name} compose ps`],
    [`${name} compose -f /tmp/x ps`, `${name} compose config`, `${name} compose rm -f`],
  ),
]

export const containers: readonly CommandRule[] = [
  ...engine('docker'),
  ...engine('podman'),
  rootOnly('ctr containers ls', '-q', '', ['ctr containers ls'], ['ctr run x y']),
  rootOnly('lxc list', '', '', ['lxc list'], ['lxc delete x', 'lxc exec x df']),
]
