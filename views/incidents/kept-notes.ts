/** Notes that people kept for the next time, on the pages of incidents, guests and nodes. */
import { html } from 'hono/html'
import { dateTime } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { KeptNote } from '../../lib/incidents/kept-notes.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { button } from '../components/button.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/** `incident`: the one whose page this is. */
type Page = { now: number; timeZone: string; incident?: Incident }

/** With the form for a new note on the page of an incident; elsewhere empty without notes. */
export const keptNotesPanel = (notes: readonly KeptNote[], page: Page): Html | '' =>
  notes.length === 0 && !page.incident
    ? ''
    : panel({
        id: 'kept-notes',
        title: 'Notes',
        state: 'fresh',
        now: page.now,
        limit: Number.POSITIVE_INFINITY,
        body: html`${notes.map((note) => noteBlock(note, page))}${page.incident ? keepForm(page.incident) : ''}`,
      })

const noteBlock = (note: KeptNote, { timeZone, incident }: Page): Html => {
  const about = `${shown(note.name)} ${shown(note.says)}`
  return html`<form class="kept-note" method="post" action="${paths.deleteKeptNote(note.id)}"><div><p>${note.text}</p>
<p class="note">${shown(note.madeBy)}, ${dateTime(note.madeAt, timeZone).slice(0, 10)}: ${note.incident ? html`<a href="${paths.incident(note.incident)}">${about}</a>` : about}</p></div>
${incident ? html`<input type="hidden" name="incident" value="${incident.id}">` : ''}${button({ text: 'Delete', label: `Delete the note: ${note.text.slice(0, 40)}`, action: paths.deleteKeptNote(note.id), confirm: 'Delete this note?' })}</form>`
}

const keepForm = ({ id }: Incident): Html =>
  html`<form class="stack" method="post" action="${paths.incidentAction(id, 'keep')}"><div class="field"><label for="kept-note">What was the cause, and what helped?</label><input id="kept-note" name="text" maxlength="500" required autocomplete="off"></div>
<p class="note">Shown here and in the alert when this happens again.</p>
<div class="steps">${button({ text: 'Save note' })}</div></form>`
