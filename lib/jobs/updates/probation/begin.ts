import { someOf } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import type { Health } from '../../judge/health.ts'
import type { Step } from '../../steps/types.ts'
import { ageOnNode } from '../../steps/way-back.ts'
import { type GuestsInput, type GuestUpdate, notesOf } from '../guest-notes.ts'
import type { Recreation } from '../images/images.ts'
import type { UpdateServices } from '../services.ts'
import type { OldImages } from './store.ts'

/** Without a check, only its owner can tell whether the guest works. */
export const keepsSnapshot = (input: GuestsInput, guest: GuestUpdate, health: Health): boolean =>
  input.keepSnapshot || guest.isApk === true || health.checks.length === 0

const planOldImages = ({ args, expected, members }: Recreation, before: Health): OldImages => ({
  args,
  expected,
  members,
  projects: [...new Set(expected.map(({ project }) => project))],
  // The owner may change the rest of the guest during the probation.
  health: {
    checks: before.checks,
    units: [],
    ports: [],
    containers: before.containers.filter((name) => members.includes(name)),
    inspected: (before.inspected ?? []).filter(({ name }) => members.includes(name)),
  },
})

/** Right before the installation, because that goes on also if its job does not. Can be repeated. */
export const beginProbation = async (
  { probations, clock, siteOf }: UpdateServices,
  step: Step,
  input: GuestsInput,
  guest: GuestUpdate,
  recreation?: Recreation,
): Promise<void> => {
  const { run, label, ref, room = [] } = guest
  const { way, health, packages } = notesOf(step, guest)
  if (!way || !health) return
  const ageMs = await ageOnNode(siteOf(input.site), ref.node, way.at)
  probations.add({
    run,
    site: input.site,
    vmid: ref.vmid,
    label,
    job: step.job,
    packages,
    what: someOf(packages.map(({ name }) => harmless(name, 80))),
    at: clock.now() - ageMs,
    nodeAt: way.at,
    hours: input.probationHours ?? 0,
    snapshot: 'snapshot' in way ? way.snapshot : undefined,
    backup: 'restore' in way ? way.restore.backup.volid : undefined,
    storages: 'snapshot' in way ? room.map(({ storage }) => storage) : [],
    hasJarvis: guest.hasJarvis,
    oldImages: recreation?.canGoBack ? planOldImages(recreation, health) : undefined,
    isKept: keepsSnapshot(input, guest, health),
    worked: {
      checks: [...health.checks, ...(health.dependants ?? [])],
      services: [...health.units, ...health.containers],
    },
  })
}
