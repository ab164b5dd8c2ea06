/** The kind that creates the deleted containers of an application again. It replaces nothing, so they stay even if they fail. */

import { minutes } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { someOf } from '../../base/format.ts'
import { findByService } from '../../cluster/applications/find.ts'
import type { ServiceOwner } from '../../cluster/inside/types.ts'
import { machineKey } from '../../cluster/machine.ts'
import { follow, newRunName } from '../steps/detached.ts'
import { once } from '../steps/step.ts'
import { CREATE_DELETED, INSPECT_DELETED } from '../versions/image/deleted-script.ts'
import { refuse, runScript } from './run.ts'
import type { ServiceStart, TrialKind, TrialRequest } from './types.ts'

const OBSTACLES: Record<string, string> = {
  exists: 'exists again',
  'no-record': 'had settings of which Jarvis has no record',
  tied: 'belonged to Docker Swarm, to the network of another container, or was started with --rm',
  'no-data':
    'had a volume or a folder in which Jarvis no longer finds most of the data, so it could start empty',
}

/** An updater deletes containers one by one, so several looks may pass between the first and the last. */
const TOGETHER_MS = minutes(10)

/** What went long before `service` was removed on purpose. An application lists its databases last, and they must come up first. */
const listDeleted = ({ site, guest }: TrialRequest, service: ServiceOwner): string[] => {
  if (service.kind !== 'container')
    throw refuse(
      'no-container',
      `${service.name} is not a Docker container, so Jarvis cannot create it again.`,
    )
  const { deleted = [] } = findByService(site.applicationsOf(machineKey(guest.ref)), service) ?? {}
  const asked = deleted.find(({ name }) => name === service.name)
  if (!asked) {
    const text = `Jarvis has not found ${service.name} to be deleted.`
    throw new AppError('conflict', text, { code: 'nothing-to-mend', details: { rule: 'state' } })
  }
  return deleted
    .filter(({ since }) => since >= asked.since - TOGETHER_MS)
    .map(({ name }) => name)
    .reverse()
}

const toLine = ({ site, guest }: TrialRequest, name: string): string => {
  const { services = [] } = site.changes.surveyOf(machineKey(guest.ref)) ?? {}
  const { image, startFile = '' } = services.find((one) => one.name === name) ?? {}
  const [container] = /[0-9a-f]{64}/.exec(startFile) ?? []
  if (!image || !container) throw refuse('no-record', `${name} ${OBSTACLES['no-record']}.`)
  return `${container} ${name} ${image.id} ${image.tag} ${image.source ?? '-'}`
}

export const deletedKind: TrialKind<string> = {
  async plan(request) {
    if (!request.recreate || !request.service) return undefined
    const names = listDeleted(request, request.service)
    const part = names.map((name) => toLine(request, name)).join('\n')
    const output = await runScript(request, INSPECT_DELETED, [part])
    for (const [rule, reason] of Object.entries(OBSTACLES)) {
      const name = names.find((one) => output.includes(`obstacle ${rule} ${one}\n`))
      if (name) throw refuse(rule, `${name} ${reason}.`)
    }
    return {
      part,
      title: `Create ${someOf(names)} again`,
      button: 'Create',
      summary: `Jarvis creates ${someOf(names)} with the image, volumes, networks and settings that last worked. Any data outside volumes and mounted folders was lost with the deletion, and does not come back. The volumes have passed a rough comparison with their last daily record, which does not show the loss of single files or of newer data.`,
      calls: names.map((name) => `create ${name}`),
      starts: names.map((name): ServiceStart => ({ kind: 'container', name, how: 'none' })),
      goes: 'If a newer version has migrated the data, the former version may not be able to read it. Jarvis takes no snapshot first',
    }
  },
  async change({ site, step, guest }, lines) {
    const name = await once(step, 'name of the run', async () => newRunName())
    const run = { script: CREATE_DELETED, name, args: ['create_again', lines] }
    const { code, cause } = await follow(site, step, guest.ref, run)
    if (code !== 0)
      throw new AppError('failed', `Not all containers could be created and started: ${cause}`)
  },
}
