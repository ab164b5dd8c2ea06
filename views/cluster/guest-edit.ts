/** The form that edits a guest. */
import { html } from 'hono/html'
import { bytes } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import { button } from '../components/button.ts'
import { check, field } from '../components/field.ts'
import type { Html } from '../layout.ts'

export type GuestEdit = {
  /** With its site: `berlin:303`. */
  vmid: string
  isContainer: boolean
  /** Sizes in bytes. */
  disks: readonly { disk: string; size: number }[]
  /** By the names of the fields, also of the hidden ones. */
  values: Readonly<Record<string, string | undefined>>
}

const editForm = ({ vmid, isContainer, disks, values }: GuestEdit): Html => {
  const input = (name: string, label: string, hint: string) =>
    field({ id: `edit-${name}`, name, label, hint, value: values[name] })
  const options = disks.map(
    ({ disk, size }) =>
      html`<option value="${disk}"${disk === values.disk ? ' selected' : ''}>${disk}, ${bytes(size)}</option>`,
  )
  return html`<form class="stack guest-edit" method="post" action="${paths.guestEdit(vmid)}">
<input type="hidden" name="digest" value="${values.digest}" data-refill="fresh"><input type="hidden" name="opened" value="${values.opened}" data-refill="sent">
${input('cores', 'Cores', isContainer ? 'Empty: all of the node' : 'Per socket')}
${input('memory', 'Memory', 'In MiB, or such as 4G')}
${
  disks.length > 0
    ? html`<div class="field"><label for="edit-disk">Disk</label><select class="input" id="edit-disk" name="disk">${options}</select></div>
${input('size', 'New disk size', 'In GiB. It can only grow')}`
    : ''
}
${input('tags', 'Tags', 'Separated by commas')}
${check({ id: 'edit-onboot', name: 'onboot', label: 'Start at boot', checked: values.onboot === 'on' })}
<div class="steps">${button({ text: 'Apply changes', asks: true })}</div></form>`
}

export const foldedEditForm = (edit: GuestEdit): Html =>
  html`<details id="edit"><summary>Edit cores, memory, disk size, tags or start at boot</summary>${editForm(edit)}</details>`
