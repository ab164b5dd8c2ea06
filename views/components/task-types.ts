/** Names of task types for pages. The raw type stays in tooltips, text and JSON. */
import { html } from 'hono/html'
import { taskTypeIn } from '../../lib/cluster/proxmox/tasks/task-types.ts'
import type { Html } from '../layout.ts'
import { shown } from './safe-text.ts'

/** `Backup` for `vzdump`; an unknown type keeps its own name. Safe to show. */
export const taskTypeWords = (type: string): string => taskTypeIn(type) ?? shown(type)

/** The same for a page, with the raw type as its tooltip. */
export const taskTypeName = (type: string): Html =>
  html`<span title="${shown(type)}">${taskTypeWords(type)}</span>`
