/** The Docker images of the guests on `/updates`: which are outdated, and which are left alone. */
import { html } from 'hono/html'
import { age, count } from '../../lib/base/format.ts'
import type { ImageLook } from '../../lib/updates/images/types.ts'
import type { Look } from '../../lib/updates/looks.ts'
import { glyph } from '../components/icons.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type GuestImages = { vmid: number; name: string; images: Look<'images'> | undefined }

export const withDocker = <G extends GuestImages>(guests: readonly G[]): G[] =>
  guests.filter(({ images }) => images?.found?.hasDocker || images?.error)

/** Includes the images that Jarvis leaves alone. */
export const countOutdated = ({ waiting, left }: ImageLook): number =>
  new Set([...waiting, ...left.filter((one) => one.isOutdated)].map(({ name }) => name)).size

const headOf = ({ vmid, name, images }: GuestImages, now: number): string => {
  const { at, found } = images!
  const state = found
    ? `${count(countOutdated(found), 'newer image')}, ${found.current} up to date`
    : 'unknown'
  return `${vmid} ${shown(name, '')}: ${state} (asked ${age(at, now)} ago)`
}

const newerOf = ({ images }: GuestImages): string[] => {
  const { waiting = [], left = [] } = images?.found ?? {}
  return [
    ...waiting.map(({ name }) => `${shown(name)} has a newer image.`),
    ...left
      .filter((one) => one.isOutdated)
      .map(({ name, text }) => `${shown(name)} has a newer image, but ${shown(text)}`),
  ]
}

const notesOf = ({ images }: GuestImages): string[] =>
  images?.error
    ? [shown(images.error)]
    : (images?.found?.left ?? []).filter((one) => !one.isOutdated).map(({ text }) => shown(text))

export const imagesHtml = (guests: readonly GuestImages[], now: number): Html =>
  html`${withDocker(guests).map(
    (guest) =>
      html`<h3>${headOf(guest, now)}</h3><ul>${newerOf(guest).map((line) => html`<li>${glyph('attention')} ${line}</li>`)}${notesOf(guest).map((line) => html`<li class="note">${line}</li>`)}</ul>`,
  )}`

export const imageLines = (guests: readonly GuestImages[], now: number): string[] =>
  withDocker(guests).flatMap((guest) => [
    headOf(guest, now),
    ...[...newerOf(guest), ...notesOf(guest)].map((line) => `  ${line}`),
  ])

export const imagesJson = (images: GuestImages['images']) => {
  if (!images || images.found?.hasDocker === false) return null
  const { at, found, error = null } = images
  return {
    at: iso(at),
    error,
    current: found?.current ?? 0,
    waiting: (found?.waiting ?? []).map(({ name, from = '', to = '' }) => ({
      image: name,
      from,
      to,
    })),
    leftAlone: (found?.left ?? []).map(({ name, reason, text, isOutdated = false }) => ({
      image: name,
      reason,
      text,
      outdated: isOutdated,
    })),
  }
}
