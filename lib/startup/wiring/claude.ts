import { isIPv6 } from 'node:net'
import { dayStart, monthStart } from '../../assistant/llm/calendar.ts'
import { AGENT_PURPOSE } from '../../assistant/llm/cost-store.ts'
import { type Prices, readPrices } from '../../assistant/llm/prices.ts'
import { AppError } from '../../base/errors.ts'
import { nearest } from '../../base/suggest.ts'
import { leadsToProxy } from '../../safety/certificates/certificates.ts'
import { API_KEY, createAccess, type OwnUrl } from '../../workspaces/agents/access.ts'
import { type Claude, createClaude } from '../../workspaces/agents/claude.ts'
import type { ClaudeRun, ClaudeTarget, ClaudeTargets } from '../../workspaces/agents/types.ts'
import { environmentsWithClaude } from '../../workspaces/environments/build/hosts.ts'
import { createEnvironmentStore } from '../../workspaces/environments/build/store.ts'
import { rereadForAgent } from '../../workspaces/environments/changed-file.ts'
import { fillSecrets } from '../../workspaces/environments/files/secret-references.ts'
import type { Needs } from './services.ts'

type ForClaude = Needs<'config' | 'db' | 'clock' | 'log' | 'schedule' | 'secrets' | 'auth'> &
  Needs<'certificates' | 'machines' | 'ssh' | 'cluster' | 'stop' | 'safety' | 'llm' | 'alerts'> &
  Needs<'jobs' | 'environmentFiles'>

/** Finds the environments in which Claude Code can run. */
const createTargets = (list: () => readonly ClaudeTarget[]): ClaudeTargets => ({
  list: () => [...list()],
  named(name) {
    const found = list().find((target) => target.name === name)
    if (found) return found
    const names = list().map((target) => target.name)
    const similar = nearest(name, names)
    throw new AppError('not-found', `Claude Code cannot run in ${name}.`, {
      next: similar
        ? `Did you mean ${similar}?`
        : names.length > 0
          ? `It can in ${names.join(', ')}.`
          : 'No environment has it. Add "claude" to the file of one.',
    })
  },
})

/** Claude Code with its environments, credentials and budget. */
export const createClaudeFor = (services: ForClaude): Claude => {
  const { db, log, schedule, ssh, stop, jobs, environmentFiles } = services
  const { machines, safety, llm, clock, config, secrets, cluster } = services
  const environments = createEnvironmentStore(db)
  const targets = createTargets(machines.claude ?? (() => environmentsWithClaude(environments)))
  let prices: Prices | undefined
  const claude: Claude = createClaude({
    ...{ db, clock, log, ssh, stop, jobs, targets },
    shell: safety.shell,
    tell: services.alerts.tell,
    access: createAccess({
      tokens: services.auth.tokens,
      taint: safety.taint,
      fillSecrets,
      readSecret: (secret, { name }) => secrets.read(secret, { usedBy: `claude: ${name}` }),
      canRelay: () => machines.anthropic !== undefined || secrets.has(API_KEY),
    }),
    upstream: machines.anthropic ?? (async (run) => upstreamOf(services, run)),
    urlFor: (address, port) => urlFor(services, address, port),
    isOff(name) {
      if (!targets.list().some((target) => target.name === name)) return true
      const vmid = environments.list().find((environment) => environment.name === name)?.vmid
      return vmid !== undefined && cluster.guest(vmid)?.condition === 'stopped'
    },
    prices: {
      costOf(...args) {
        prices ??= readPrices()
        return prices.costOf(...args)
      },
    },
    recordCosts: ({ environment }, { model, usd, tookMs, ...usage }) =>
      llm.record({
        choice: { provider: 'claude', model },
        purpose: `${AGENT_PURPOSE}${environment}`,
        usage,
        usd,
        tookMs,
        outcome: 'done',
      }),
    leftInAll() {
      const { dayUsd = Infinity, monthUsd = Infinity } = config.llm.agentBudget
      const spentSince = (start: typeof dayStart) =>
        claude
          .chargesSince(start(clock.now(), config.timeZone))
          .reduce((sum, { usd }) => sum + usd, 0)
      return Math.min(dayUsd - spentSince(dayStart), monthUsd - spentSince(monthStart))
    },
    rereadFile(name, isApproved) {
      const environment = environments.named(name)
      const reread = environment?.settings.claude && rereadForAgent(environmentFiles, environment)
      if (!environment || !reread) return
      if (reread.redParts.length > 0 && !isApproved)
        throw new AppError('conflict', `The file of ${name} has changes that need an approval.`, {
          next: 'Start a task on its page, or apply the file.',
        })
      if (!reread.settings.claude)
        throw new AppError('conflict', `The file of ${name} no longer has the section claude.`)
      if (reread.changes.length > 0) environments.setSettings(environment.id, reread.settings)
      environmentFiles.markReviewed(reread.unreviewed)
    },
    dayStart: () => dayStart(clock.now(), config.timeZone),
  })
  schedule.at('claude: check logins', '19 * * * *', () => claude.login.check())
  schedule.at('claude: delete old runs', '54 3 * * *', () => claude.sweep())
  return claude
}

const upstreamOf = ({ config, secrets }: ForClaude, { environment }: ClaudeRun) => {
  const key = secrets.read(API_KEY, { usedBy: `claude: ${environment}` })
  if (key && config.llm.claude) return { baseUrl: config.llm.claude.baseUrl, key }
  throw new AppError('unauthorized', 'There is no key for Claude.', {
    next: `Store ${API_KEY} in Settings, Server, Secrets.`,
  })
}

/** An environment gets the own authority with each run, and needs no name to reach the address that it has seen. */
const urlFor = async (
  { config, certificates }: ForClaude,
  seen: string,
  port = config.server.port,
): Promise<OwnUrl> => {
  const { url, host } = config.server
  if (url && (!certificates.isOwn() || leadsToProxy(config.server, url)))
    return { url: certificates.publicUrl(url).replace(/\/+$/, '') }
  const address = ['0.0.0.0', '::'].includes(host) ? seen : host
  await certificates.reachedAs(address, 'person')
  const direct = certificates.publicUrl(
    `http://${isIPv6(address) ? `[${address}]` : address}:${port}`,
  )
  return {
    url: direct,
    authority: direct.startsWith('https:') ? certificates.authority() : undefined,
  }
}
