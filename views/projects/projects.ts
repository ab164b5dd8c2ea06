/** `/projects`: the registry with its search, recent changes and the last scan. */
import { html } from 'hono/html'
import { age, bytes, count } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { CheckedFile } from '../../lib/workspaces/projects/context/context-files.ts'
import type {
  ChangeKind,
  HostScan,
  Project,
  ProjectChange,
} from '../../lib/workspaces/projects/types.ts'
import { type Filter, filterForm, formLinks } from '../cluster/filters.ts'
import { nothing } from '../cluster/loaded.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { button, linkButton, reasoned } from '../components/button.ts'
import { panel } from '../components/panel.ts'
import { columns } from '../components/text-table.ts'
import type { Html } from '../layout.ts'
import { changeLabels, hostLabel, warningsOf } from './labels.ts'

export const PROJECT_FILTERS = ['uncommitted', 'unpushed', 'no-backup', 'gone'] as const

export type ProjectsPage = {
  now: number
  timeZone: string
  query: { q?: string | undefined; only?: string | undefined }
  projects: Project[]
  changes: ProjectChange[]
  scans: HostScan[]
  /** The job of a running scan. */
  job: number | undefined
  /** The placement rules as sentences. */
  rules: string[]
  /** Where a project belongs instead, and why. */
  adviceFor(project: Project): string | undefined
  contextFiles: CheckedFile[] | undefined
  hasSsh: boolean
  mayAct: boolean
}

const MAX_ROWS = 200

/** A panel with stored data, which has no age of its own. */
export const section = (id: string, title: string, body: Html): Html =>
  panel({ id, title, body, now: 0, state: 'fresh', limit: Number.POSITIVE_INFINITY })

const ruleList = (rules: string[]): Html =>
  rules.length === 0
    ? nothing('No rules yet. Add projects.placement to jarvis.yaml to get advice.')
    : html`<ul class="project-list">${rules.map((rule) => html`<li>${rule}</li>`)}</ul>`

/** `files` as last seen; undefined if none are configured. */
const contextFileList = (files: CheckedFile[] | undefined, mayAct: boolean): Html => {
  if (!files)
    return nothing(
      'Jarvis can keep a CLAUDE.md or AGENTS.md on each node, over SSH. Add projects.contextFiles to jarvis.yaml.',
    )
  return html`<p class="dim">${files.length === 0 ? 'Not checked since Jarvis started.' : 'At the last check:'}</p>
<ul class="project-list">${files.map(({ state, sentence }) => html`<li class="${state === 'current' ? '' : 'at-risk'}">${sentence}</li>`)}</ul>
${mayAct ? html`<form method="post" action="${paths.contextFiles()}">${button({ text: 'Update the files' })}</form>` : ''}`
}

export const projectsPage = (m: ProjectsPage): PageBody => ({
  title: 'Projects',
  assets: ['projects.css'],
  body: html`${head([], { title: 'Projects', facts: [lastScan(m)], right: scanButton(m) })}
${m.scans.length > 0 ? filterForm(paths.projects(), filtersOf(m), isFiltered(m)) : ''}
<div class="columns aside">
<div>${section('projects', count(m.projects.length, 'project'), listOf(m))}</div>
<div>${m.scans.length > 0 ? section('project-hosts', 'Last scan', hostsOf(m)) : ''}
${section('project-rules', 'Placement rules', ruleList(m.rules))}
${section('context-files', 'Context files', contextFileList(m.contextFiles, m.mayAct))}
${m.changes.length > 0 ? section('project-changes', 'Recent changes', changesOf(m)) : ''}</div>
</div>
${formLinks([
  { text: 'text', href: paths.projects({ ...m.query, as: 'text' }) },
  { text: 'registry.json', href: paths.projectRegistry() },
])}`,
})

const isFiltered = ({ query }: ProjectsPage) => Boolean(query.q || query.only)

const lastScan = ({ scans, now }: ProjectsPage) =>
  scans.length === 0
    ? 'not scanned yet'
    : `scanned ${age(Math.max(...scans.map(({ at }) => at)), now)} ago`

const scanButton = ({ job, mayAct, hasSsh }: ProjectsPage): Html | undefined => {
  if (job) return linkButton({ text: 'View running scan', href: paths.job(job) })
  if (!mayAct) return undefined
  if (!hasSsh)
    return reasoned({ id: 'scan', text: 'Scan now', reason: 'Set up SSH in Settings first.' })
  return html`<form method="post" action="${paths.projectScan()}">${button({ text: 'Scan now', icon: 'search' })}</form>`
}

const filtersOf = ({ query }: ProjectsPage): Filter[] => [
  { name: 'q', label: 'Search', text: query.q, example: 'python zigbee' },
  {
    name: 'only',
    label: 'State',
    choices: PROJECT_FILTERS,
    chosen: query.only,
    words: (kind) => changeLabels[kind as ChangeKind],
  },
]

const emptyText = (m: ProjectsPage): string => {
  if (m.scans.length === 0)
    return 'No scan has run yet. A scan finds repositories, packages and compose files on nodes and in containers.'
  if (isFiltered(m)) return 'No project matches. Try fewer words.'
  return 'No project was found. Name your folders in projects.roots of jarvis.yaml.'
}

const listOf = (m: ProjectsPage): Html => {
  if (m.projects.length === 0) return nothing(emptyText(m))
  const more = m.projects.length - MAX_ROWS
  return html`<ul class="project-list">${m.projects.slice(0, MAX_ROWS).map((p) => rowOf(p, m.now, m.adviceFor(p)))}</ul>
${more > 0 ? nothing(`${more} more. Search to find them.`) : ''}`
}

const rowOf = (p: Project, now: number, advice: string | undefined): Html =>
  html`<li><div><a href="${paths.project(p.id)}">${p.name}</a>
<p>${p.description}</p>
<p class="dim">${hostLabel(p.host)} <span class="fig">${p.path}</span></p>
${advice ? html`<p><b>Advice:</b> ${advice}</p>` : ''}</div>
<div><p>${p.languages.join(', ')}</p>
<p class="dim">${bytes(p.bytes)}, changed ${age(p.modifiedAt, now)} ago</p>
<p class="${p.risks.length > 0 ? 'at-risk' : 'dim'}">${warningsOf(p).join(', ')}</p></div></li>`

const incompleteOf = ({ scans }: ProjectsPage) =>
  scans.filter(({ outcome }) => outcome !== 'complete')

const hostsOf = (m: ProjectsPage): Html => {
  const incomplete = incompleteOf(m)
  return html`<ul class="project-list"><li>${m.scans.length - incomplete.length} of ${count(m.scans.length, 'host')} scanned completely.
${incomplete.length > 0 ? 'The others keep the projects of earlier scans.' : ''}</li>
${incomplete.map(({ host, outcome, reason }) => html`<li><b>${hostLabel(host)}</b> <span class="${outcome === 'skipped' ? 'dim' : 'at-risk'}">${reason}</span></li>`)}</ul>`
}

const changesOf = (m: ProjectsPage): Html =>
  html`<ul class="project-list">${m.changes.map(
    ({ at, kind, project }) =>
      html`<li><a href="${paths.project(project.id)}">${project.name}</a> <span class="dim">${changeLabels[kind]}, ${whenOf(at, m)}</span></li>`,
  )}</ul>`

export const projectsText = (m: ProjectsPage): string => {
  const table = columns<Project>(
    [
      { head: 'Name', text: (p) => p.name },
      { head: 'Host', text: (p) => hostLabel(p.host) },
      { head: 'Path', text: (p) => p.path, most: 60 },
      { head: 'Language', text: (p) => p.languages[0] ?? '' },
      { head: 'Size', text: (p) => bytes(p.bytes), align: 'right' },
      { head: 'State', text: (p) => warningsOf(p).join(', '), most: 80 },
    ],
    m.projects,
  )
  const notes = incompleteOf(m).map(
    ({ host, outcome, reason }) => `Scan of ${hostLabel(host)}, ${outcome}: ${reason}`,
  )
  return [
    `PROJECTS  ${lastScan(m)}`,
    ...(m.projects.length > 0 ? table : [emptyText(m)]),
    ...m.projects.filter(m.adviceFor).map((p) => `${p.name}: ${m.adviceFor(p)}`),
    ...notes,
    '',
  ].join('\n')
}
