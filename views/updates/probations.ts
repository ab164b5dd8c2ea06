/** The updates that can still be rolled back, on `/updates` and on the page of their guest. */
import { html } from 'hono/html'
import { age, duration, lostTime, someOf } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ProbationState } from '../../lib/jobs/updates/probation/state.ts'
import type { Probation } from '../../lib/jobs/updates/probation/store.ts'
import { storedPanel } from '../checks/form.ts'
import { button } from '../components/button.ts'
import { glyph } from '../components/icons.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type ProbationRow = Probation & {
  state: ProbationState
  until: number
  keepsImages: boolean
}

const describeOver = ({ isScript, isRevert }: ProbationRow): string => {
  if (isScript) return 'A rollback brings back the whole guest as it was before.'
  return isRevert
    ? 'A rollback would bring back the version that failed.'
    : 'Its probation is over.'
}

const sentencesOf = (row: ProbationRow, now: number): string => {
  const { state, until, snapshot, backup, isHeld, isKept } = row
  const words: Record<ProbationRow['state'], string> = {
    watched:
      until > now
        ? `Its probation ends in ${duration((until - now) / 1000)}.`
        : 'Its probation ends once its checks pass and Jarvis may delete the snapshot.',
    suspected: 'Something that worked before fails now.',
    unstable: `The guest has failed ${row.failures} times since, so the probation lasts until you decide.`,
    unproven: 'It has not been seen to work since.',
    'rolled-back': 'That was rolled back.',
    over: describeOver(row),
  }
  const isUndone = state === 'rolled-back'
  return [
    row.isOnOldImages && !isUndone && 'The guest has gone back to its old images.',
    words[state],
    isHeld && 'The schedule gives these versions to no other guest.',
    snapshot &&
      (isKept || isUndone) &&
      `Its snapshot stays${state === 'watched' ? ' after that,' : ''} until the next update.`,
    !snapshot && !backup && !isUndone && !row.keepsImages && 'It can no longer be rolled back.',
  ]
    .filter(Boolean)
    .join(' ')
}

/** It does not say that the guest got them, because a probation begins before the installation. */
const updateOf = ({ packages, at, isRevert, isScript }: ProbationRow, now: number): string => {
  if (isScript) return `A script ran ${age(at, now)} ago.`
  const names = packages.map(({ name, to }) =>
    !to || to.startsWith('sha256:') ? name : `${name} to ${to}`,
  )
  return `The ${isRevert ? 'revert' : 'update'} of ${shown(someOf(names))} ran ${age(at, now)} ago.`
}

const formOf = (row: ProbationRow, now: number): Html => {
  const { run, label, state, snapshot, backup, at, hasJarvis, keepsImages } = row
  const press = (text: string, value: string): Html =>
    button({ text: `${text}…`, name: 'verb', value, label: `${text}: ${shown(label)}` })
  const canUndo = state !== 'rolled-back' && (snapshot || backup) && !hasJarvis
  const isOpen = state !== 'rolled-back' && state !== 'over'
  const cleanUp = snapshot ? 'Delete the snapshot' : 'Remove the old images'
  return html`<form class="steps" method="post" action="${paths.updatesOf('probations')}"><input type="hidden" name="id" value="${run}">${
    keepsImages ? press('Revert to the old images', 'revert') : ''
  }${
    canUndo ? press(`Roll back (loses ${lostTime(now - at)})`, 'roll-back') : ''
  }${isOpen || snapshot || keepsImages ? press(isOpen ? 'End the probation' : cleanUp, 'accept') : ''}</form>`
}

export const probationsPanel = (
  rows: readonly ProbationRow[],
  now: number,
  mayAct: boolean,
): Html | '' => {
  if (rows.length === 0) return ''
  const lines = rows.map((row) => {
    const sign = ['suspected', 'unstable', 'unproven'].includes(row.state) ? glyph('attention') : ''
    return html`<div class="probation"><p>${sign} <a href="${paths.job(row.job)}">${shown(row.label)}</a>: ${updateOf(row, now)} ${sentencesOf(row, now)}</p>${mayAct ? formOf(row, now) : ''}</div>`
  })
  return storedPanel(`probations-${rows[0]?.site ?? ''}`, 'Recent updates', html`${lines}`)
}

export const probationLines = (rows: readonly ProbationRow[], now: number): string[] =>
  rows.map((row) => `${shown(row.label)}: ${updateOf(row, now)} ${sentencesOf(row, now)}`)

const stateOfImages = (row: ProbationRow): 'kept' | 'running' | null => {
  if (row.isOnOldImages) return 'running'
  return row.keepsImages ? 'kept' : null
}

export const probationJson = (row: ProbationRow) => ({
  id: row.run,
  vmid: row.vmid,
  job: row.job,
  state: row.state,
  since: iso(row.at),
  until: iso(row.until),
  snapshot: row.snapshot ?? null,
  backup: row.backup ?? null,
  held: row.isHeld === true,
  oldImages: stateOfImages(row),
})
