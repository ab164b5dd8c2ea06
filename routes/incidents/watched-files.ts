/** The files that Jarvis follows in a guest, the consent to their copies, and the differences that admins see. */

import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { parseKey } from '../../lib/base/keys.ts'
import { harmless, isPlainPath } from '../../lib/base/sanitize.ts'
import { keyIn, splitKey } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { readDifference, readFaultyPassage } from '../../lib/cluster/changes/difference.ts'
import { isFileOf } from '../../lib/cluster/changes/services/compare.ts'
import { isSharedPath } from '../../lib/cluster/changes/services/roots.ts'
import type { Survey } from '../../lib/cluster/changes/services/types.ts'
import { isSecretOfProxmox } from '../../lib/cluster/inside/node-secrets.ts'
import { isMachineKey } from '../../lib/cluster/state/machines.ts'
import type { Outage } from '../../lib/incidents/diagnosis/record.ts'
import { findBlamedFile } from '../../lib/incidents/diagnosis/suspects/blamed-file.ts'
import type { ChangeList } from '../../views/incidents/changes.ts'
import {
  type WatchedFiles,
  watchedFilesPage,
  watchedFilesText,
} from '../../views/incidents/watched-files.ts'
import { type FoundMachine, machineIn } from '../cluster/machines.ts'
import type { AppContext } from '../context.ts'
import type { Route } from '../http/route.ts'
import { pageTypes, route } from '../http/route.ts'
import { changed } from '../safety/record-change.ts'

const MOST_PATHS = 20
const MOST_DIFFERENCES = 3

export const linkEditor = (vmid: string, survey: Survey, outage: Outage | undefined): string =>
  paths.fileEditor(vmid, {
    ...findBlamedFile(survey, outage),
    service: outage?.diagnoses[0]?.service?.name,
  })

/** Contents are for an admin in person. `object` is a key with its site. */
export const withDifferences = (
  list: ChangeList | undefined,
  { sites }: Pick<AppContext, 'sites'>,
  { kind, scope }: { kind: string; scope: string },
  object: string,
  outage?: Outage,
): ChangeList | undefined => {
  if (!list || kind !== 'person' || scope !== 'admin') return list
  const { copies } = sites.home.changes
  const changes = list.changes.map((change, index) => {
    if (change.kind !== 'files' || index >= MOST_DIFFERENCES) return change
    const differences = change.items.slice(0, MOST_DIFFERENCES).flatMap((item) => {
      const faulty = outage?.suspects?.find(
        (one) => one.changes.includes(change.id) && one.faulty?.path === item.path,
      )?.faulty
      // A suspect stands for all saves since its file worked.
      const after = faulty ? { ...(item.after ?? item.before!), id: faulty.version } : item.after
      const lines = readDifference({ ...item, after }, copies)
      if (!lines) return []
      const passage = faulty && readFaultyPassage(faulty, item.before?.id, copies)
      const isAll = passage?.lines.length === lines.filter((line) => /^[+-]/.test(line)).length
      const whole = { title: item.path, lines }
      return passage && !isAll ? [{ ...passage, subject: item.path }, whole] : whole
    })
    return { ...change, differences }
  })
  const { site, key } = splitKey(object)
  const vmid = parseKey(object).ref
  const survey = isMachineKey(key) && sites.find(site)?.changes.surveyOf(key)
  return {
    ...list,
    changes,
    files: survey
      ? { vmid, keepsCopies: copies.isOn(), editor: linkEditor(vmid, survey, outage) }
      : undefined,
  }
}

const readWatched = ({ sites }: AppContext, { site, key }: FoundMachine): WatchedFiles => {
  const { changes } = sites.of(site)
  const { services = [], files = {} } = changes.surveyOf(key) ?? {}
  const { added, excluded } = changes.ownPathsOf(key)
  return {
    keepsCopies: changes.copies.isOn(),
    added: [...added],
    excluded: [...excluded],
    services: services.map((service) => ({
      name: service.name,
      isCut: service.isCut === true,
      files: Object.keys(files)
        .filter((path) => files[path]?.stamp && isFileOf(service, path))
        .sort(),
    })),
  }
}

const names = () => z.array(z.string())
type Param = 'vmid' | 'node'

const describeRoute = (param: Param) =>
  ({
    path: paths.guestFiles(`:${param}`),
    scope: 'admin',
    params: { [param]: param === 'node' ? 'The name of the node.' : 'The number of the guest.' },
    response: () =>
      z.object({
        keepsCopies: z.boolean(),
        added: names(),
        excluded: names(),
        services: z.array(z.object({ name: z.string(), isCut: z.boolean(), files: names() })),
      }),
  }) as const

const showWatchedFiles = (param: Param): Route =>
  route(
    {
      ...describeRoute(param),
      method: 'get',
      summary: 'The files whose changes Jarvis records in a guest or on a node.',
      types: pageTypes,
    },
    ({ params, send }, app) => {
      const machine = machineIn(app.cluster.snapshot(), params[param]!)
      const watched = readWatched(app, machine)
      return send({
        html: () =>
          watchedFilesPage({
            ...watched,
            vmid: machine.ref,
            name: machine.name,
            now: app.clock.now(),
          }),
        text: () => watchedFilesText(watched),
        json: () => watched,
      })
    },
  )

const parsePaths = (text: string): string[] => {
  const all = [
    ...new Set(text.split(/[\r\n]+/).map((line) => line.trim().replace(/(.)\/+$/, '$1'))),
  ].filter(Boolean)
  const wrong = all.find((path) => !isPlainPath(path))
  if (wrong)
    throw new AppError('invalid', `Jarvis cannot follow ${harmless(wrong)}.`, {
      next: 'Give one absolute path in each line, without quotes or wildcards.',
    })
  if (all.length > MOST_PATHS) throw new AppError('invalid', `Give at most ${MOST_PATHS} paths.`)
  return all
}

const pathList = () =>
  z.string().max(5000).optional().meta({ description: 'One path in each line.' })

const setWatchedFiles = (param: Param): Route =>
  route(
    {
      ...describeRoute(param),
      method: 'post',
      person: 'Only a person decides which files Jarvis reads.',
      summary: 'Adds or excludes paths of a guest or node, or switches all copies on or off.',
      body: () =>
        z.strictObject({
          added: pathList(),
          excluded: pathList(),
          copies: z.enum(['keep', 'delete']).optional(),
        }),
      outcomes: { 404: 'There is no such guest or node.' },
    },
    ({ c, params, body, done }, app) => {
      const machine = machineIn(app.cluster.snapshot(), params[param]!)
      const { changes, insides } = app.sites.of(machine.site)
      const was = changes.ownPathsOf(machine.key)
      const added = body.added === undefined ? was.added : parsePaths(body.added)
      const excluded = body.excluded === undefined ? was.excluded : parsePaths(body.excluded)
      const shared = added.find((path) => isSharedPath(path) || isSecretOfProxmox(path))
      if (shared)
        throw new AppError(
          'invalid',
          `${shared} belongs to the whole system or its logins, so Jarvis does not follow it.`,
        )
      const describe = (): string =>
        JSON.stringify({
          copies: changes.copies.isOn(),
          paths: changes.ownPathsOf(machine.key),
        })
      const before = describe()
      changes.setOwnPaths(machine.key, { added, excluded })
      if (body.copies) changes.copies.setOn(body.copies === 'keep')
      const target = keyIn(machine.site, machine.key)
      changed(c, app, { key: `watched files of ${target}`, before, after: describe(), target })
      void insides?.look(machine.key)
      return done(paths.guestFiles(machine.ref), { json: () => readWatched(app, machine) })
    },
  )

export const watchedFileRoutes: readonly Route[] = [
  showWatchedFiles('vmid'),
  setWatchedFiles('vmid'),
  showWatchedFiles('node'),
  setWatchedFiles('node'),
]
