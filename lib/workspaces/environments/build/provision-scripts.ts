/** The scripts that turn a fresh Debian container into an environment, in their order. */
import { createHash } from 'node:crypto'
import { agentOf } from '../../../base/agents.ts'
import { minutes } from '../../../base/clock.ts'
import { parseDuration } from '../../../base/input/values.ts'
import { quote } from '../../../cluster/ssh/command.ts'
import type {
  EnvironmentScript,
  HelperScript,
  ProvisionedFile,
  ResolvedEnvironment,
} from '../files/schema.ts'
import { INSTALLER_PACKAGES, installerScript } from '../helper-scripts/installer.ts'
import { hasClosedPorts, OPENING_SCRIPT, writeClosingScript } from '../services/closed-ports.ts'
import type { GuestScript } from './guest-script.ts'

/** Puts the values of secrets in place of their names. */
export type FillSecrets = (text: string) => string

export type ProvisionStep = {
  /** Unique, and shown. */
  title: string
  /** The text of a script from the file. */
  run?: string
  script(fill: FillSecrets, keys: readonly string[]): GuestScript
}

/** Jarvis keeps terminals in tmux. */
const ALWAYS = ['tmux']
const leaveSecretsOut: FillSecrets = (text) => text

export const provisionSteps = (settings: ResolvedEnvironment): ProvisionStep[] => {
  const { provision, access } = settings
  return [
    step('Install packages', 'packages', () => installPackages(settings), minutes(30)),
    ...portSteps(settings),
    ...(access.user === 'root'
      ? []
      : [step(`Create the user ${access.user}`, 'user', (_, keys) => createUser(settings, keys))]),
    ...(provision.files.length > 0
      ? [
          step('Write files', 'files', (fill) =>
            provision.files.map((f) => writeFile(f, fill)).join('\n'),
          ),
        ]
      : []),
    ...(settings.helper_script ? [helperStep(settings.helper_script)] : []),
    ...(settings.claude
      ? [
          step(
            `Install ${agentOf(settings.claude).name}`,
            'claude',
            () => installAgent(settings),
            minutes(15),
          ),
        ]
      : []),
    ...provision.scripts.map((script) =>
      ownStep(`Run ${script.name}`, `run-${script.name}`, script),
    ),
  ]
}

export const CLOSE_PORTS = 'Close the ports of services'
export const OPEN_PORTS = 'Open the ports of services'

export const portSteps = (settings: ResolvedEnvironment): ProvisionStep[] => {
  const { closed_ports: ports } = settings
  if (!ports) return []
  return hasClosedPorts(settings)
    ? [step(CLOSE_PORTS, 'ports', () => writeClosingScript(ports))]
    : [step(OPEN_PORTS, 'ports', () => OPENING_SCRIPT)]
}

/** The scripts that run after every start. */
export const scriptsAtStart = ({ on_start }: ResolvedEnvironment): ProvisionStep[] =>
  on_start.map((script) => ownStep(`At start: ${script.name}`, `start-${script.name}`, script))

/** Tells steps apart by all that they do, except for their secrets. */
export const identify = (one: ProvisionStep, { access }: ResolvedEnvironment): string => {
  const { name, hash, user } = one.script(leaveSecretsOut, access.ssh_keys)
  return [name, hash, user].join(' ')
}

type Text = (fill: FillSecrets, keys: readonly string[]) => string

const step = (title: string, name: string, text: Text, timeoutMs = minutes(2)): ProvisionStep => ({
  title,
  script: (fill, keys) => ({
    name,
    // Without the secrets, so that the hash tells nothing about them.
    hash: hashOf(text(leaveSecretsOut, keys)),
    text: text(fill, keys),
    user: 'root',
    timeoutMs,
  }),
})

const ownStep = (title: string, name: string, script: EnvironmentScript): ProvisionStep => {
  const limit = parseDuration(script.timeout) ?? minutes(10)
  const { script: make } = step(title, name, (fill) => ownScript(script, fill), limit)
  return {
    title,
    run: script.run,
    script: (fill, keys) => ({ ...make(fill, keys), user: script.user }),
  }
}

const helperStep = (helper: HelperScript): ProvisionStep => ({
  title: `Run the community script ${helper.name}`,
  script(fill) {
    const answers = helper.answers.length > 0 ? helper.answers.join('\n') : undefined
    return {
      name: 'helper-script',
      hash: hashOf(JSON.stringify(helper.answers) + installerScript(helper, leaveSecretsOut)),
      text: installerScript(helper, fill),
      answers,
      user: 'root',
      timeoutMs: parseDuration(helper.timeout) ?? minutes(20),
    }
  },
})

const hashOf = (text: string) => createHash('sha256').update(text).digest('hex').slice(0, 16)

/** After boot, Debian's own updates hold the lock of apt for a minute. */
const APT = 'apt-get -y -o DPkg::Lock::Timeout=120 -o Acquire::Retries=3 -o Dpkg::Use-Pty=0'

/** That option covers neither dpkg nor the lock of the package lists. */
const WHEN_UNLOCKED = `when_unlocked() {
  for try in $(seq 60); do
    said=$(LC_ALL=C "$@" 2>&1) && { printf '%s\\n' "$said"; return; }
    case $said in *'not get lock'* | *'locked by'*) ;; *) break ;; esac
    [ "$try" != 1 ] || echo 'Waiting for another package manager.'; sleep 2
  done
  printf '%s\\n' "$said"; return 1
}`

const installPackages = ({ provision, access, helper_script }: ResolvedEnvironment): string => {
  const packages = new Set([
    ...ALWAYS,
    ...(access.sudo ? ['sudo'] : []),
    ...(helper_script ? INSTALLER_PACKAGES : []),
    ...provision.packages,
  ])
  return `set -e
export DEBIAN_FRONTEND=noninteractive
command -v apt-get >/dev/null || { echo 'Environments need Debian or Ubuntu.'; exit 1; }
${WHEN_UNLOCKED}
when_unlocked dpkg --configure -a
when_unlocked ${APT} update
${APT} -o Dpkg::Options::=--force-confold install ${[...packages].map(quote).join(' ')}`
}

/** The package is a native program; npm only fetches it. Without a version, the newest one. */
const installAgent = ({ claude }: ResolvedEnvironment): string => {
  const { id, npmPackage } = agentOf(claude)
  const version = claude?.version ?? 'latest'
  return `set -e
export DEBIAN_FRONTEND=noninteractive
! ${id} --version 2>/dev/null | grep -E ${quote(`^${version}( |$)`)} || exit 0
command -v npm >/dev/null || ${APT} install npm
npm install --global --no-audit --no-fund ${quote(`${npmPackage}@${version}`)}
${id} --version`
}

const createUser = ({ access }: ResolvedEnvironment, keys: readonly string[]): string => {
  const user = quote(access.user)
  const rule = `${access.user} ALL=(ALL) NOPASSWD: ALL`
  return `set -e
id ${user} >/dev/null 2>&1 || useradd --create-home --shell /bin/bash ${user}
home=$(getent passwd ${user} | cut -d: -f6)
install -d -m 700 -o ${user} -g ${user} "$home/.ssh"
printf '%s\\n' ${keys.map(quote).join(' ')} >"$home/.ssh/authorized_keys"
chown ${user}: "$home/.ssh/authorized_keys"
chmod 600 "$home/.ssh/authorized_keys"
${
  access.sudo
    ? `echo ${quote(rule)} >/etc/sudoers.d/jarvis
chmod 440 /etc/sudoers.d/jarvis`
    : 'rm -f /etc/sudoers.d/jarvis'
}
loginctl enable-linger ${user} 2>/dev/null || :`
}

/** Writes beside the file first: an interrupted step leaves no half of it. */
const writeFile = (file: ProvisionedFile, fill: FillSecrets): string => {
  const path = quote(file.path)
  const content = file.secrets ? fill(file.content) : file.content
  return `set -e
mkdir -p "$(dirname ${path})"
(umask 077; base64 -d >${path}.new) <<'END'
${Buffer.from(content).toString('base64')}
END
chown ${quote(file.owner)} ${path}.new
chmod ${file.mode} ${path}.new
mv ${path}.new ${path}
echo ${quote(`wrote ${file.path}`)}`
}

const ownScript = ({ run, creates, env }: EnvironmentScript, fill: FillSecrets): string => {
  const settings = Object.entries(env).map(
    ([name, value]) => `export ${name}=${quote(fill(value))}`,
  )
  return [
    ...(creates
      ? [`[ -e ${inHome(creates)} ] && { echo ${quote(`${creates} exists already`)}; exit 0; }`]
      : []),
    ...settings,
    run,
  ].join('\n')
}

/** `~` is not expanded in quotes. */
const inHome = (path: string): string =>
  path.startsWith('~/') ? `"$HOME"/${quote(path.slice(2))}` : quote(path)
