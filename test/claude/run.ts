/**
 * npm run test:real -- claude, npm run test:real -- opencode: the real agent in containers that really boot. Needs root. It makes a
 * template with the pinned version, then runs the tests in a network namespace that has no way out.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { GATEWAY } from '../../lab/containers/network.ts'
import { prepareSystem, RELEASE } from '../../lab/containers/system.ts'
import type { AgentId } from '../../lib/base/agents.ts'
import { silentLog } from '../../lib/base/log.ts'
import { driverOf } from '../../lib/workspaces/agents/drivers/driver.ts'
import { CACHE, noContainers } from '../support/containers.ts'

const AGENTS = {
  claude: { npmPrefix: '@anthropic-ai/claude-code', program: 'claude', file: 'real.ts' },
  opencode: { npmPrefix: 'opencode', program: 'bin/opencode', file: 'real-opencode.ts' },
}
const agent = process.argv[2] as AgentId
const { npmPrefix, program, file } = AGENTS[agent]
const version = driverOf({ agent }).testedVersions.at(-1)
const cache = `${CACHE}-${agent}-${version}`

/** Arguments: the Debian system, the template, the package, its program. Without sources, apt needs no network. */
const MAKE_TEMPLATE = `rm -rf "$2.new"; mkdir -p "$2.new"; cd "$2.new"; cp -a "$1/." .
chroot . sh -ec 'apt-get -qq update; apt-get -qq install --no-install-recommends git sudo tmux' >/dev/null
rm -f etc/apt/sources.list etc/apt/sources.list.d/*
archive=$(npm pack --silent "$3")
tar -xf "$archive" "package/$4"
install -m 755 "package/$4" usr/local/bin; rm -r package "$archive"; mv "$2.new" "$2"`

const reason = noContainers()
if (reason) throw new Error(reason)
const template = join(cache, RELEASE)
if (!existsSync(template)) {
  const args = [
    await prepareSystem(CACHE, silentLog),
    template,
    `${npmPrefix}-linux-${process.arch}@${version}`,
    program,
  ]
  execFileSync('sh', ['-ec', MAKE_TEMPLATE, 'sh', ...args], { stdio: 'inherit' })
}
const network = `ip link set lo up; ip address add ${GATEWAY}/32 dev lo; exec "$@"`
const tests = [process.execPath, '--import', 'tsx', join(import.meta.dirname, file)]
const { status } = spawnSync('unshare', ['--net', 'sh', '-ec', network, 'sh', ...tests], {
  stdio: 'inherit',
  env: { PATH: process.env.PATH, CLAUDE_CACHE: cache, ONLY: process.argv[3] },
})
process.exitCode = status ?? 1
