/** `/projects/:id`: one project with its README and history. */
import { html } from 'hono/html'
import { bytes, count, dateTime } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Project, ProjectChange } from '../../lib/workspaces/projects/types.ts'
import { head, type PageBody, pairLines, pairs } from '../cluster/page-header.ts'
import { button, linkButton, reasoned } from '../components/button.ts'
import type { Html } from '../layout.ts'
import { changeLabels, hostLabel, warningsOf } from './labels.ts'
import { section } from './projects.ts'

export type ProjectPage = {
  timeZone: string
  project: Project
  advice: string | undefined
  /** Empty for people who may only view. */
  readme: string
  history: ProjectChange[]
  mayAct: boolean
}

type Row = [what: string, is: string]

const backupLabels = {
  yes: 'yes',
  outdated: 'older than its last change',
  no: 'none in Proxmox',
  unknown: 'unknown',
}

export const projectPage = (m: ProjectPage): PageBody => {
  const { name } = m.project
  const path = [{ text: 'Projects', href: paths.projects() }, { text: name }]
  return {
    title: name,
    assets: ['projects.css'],
    body: html`${head(path, { title: name, facts: warningsOf(m.project), right: openButton(m) })}
<div class="columns aside">
<div>${section('project', 'Project', pairs(factsOf(m)))}
${m.readme ? section('readme', 'README (excerpt)', html`<pre class="readme">${m.readme}</pre>`) : ''}</div>
<div>${section('project-history', 'History', pairs(historyOf(m)))}</div>
</div>`,
  }
}

const openButton = ({
  project: { id, host, git, goneAt },
  mayAct,
}: ProjectPage): Html | undefined => {
  const text = 'Open in an environment'
  if (host.kind === 'environment' && goneAt === undefined)
    return linkButton({ text: 'Open its environment', href: paths.environment(host.name) })
  if (!mayAct) return undefined
  if (!git?.remote) return reasoned({ id: 'open', text, reason: 'It has no remote to clone.' })
  return html`<form method="post" action="${paths.projectEnvironment(id)}">${button({ text, icon: 'box', kind: 'primary' })}</form>`
}

const factsOf = ({ project: p, advice, timeZone }: ProjectPage): Row[] =>
  Object.entries({
    Description: p.description,
    Host: hostLabel(p.host),
    Advice: advice,
    Path: p.path,
    'Network storage': p.share,
    Languages: p.languages.join(', '),
    Markers: p.markers.join(', '),
    Size: `${bytes(p.bytes)} in ${count(p.files, 'file')}`,
    Changed: dateTime(p.modifiedAt, timeZone),
    Remote: p.git?.remote?.url,
    Branch: p.git?.branch,
    'Last commit': p.git?.committedAt && dateTime(p.git.committedAt, timeZone),
    Backup: backupLabels[p.backup],
    'Last seen': dateTime(p.lastSeen, timeZone),
  }).filter((row): row is Row => Boolean(row[1]))

const historyOf = ({ history, timeZone }: ProjectPage): Row[] =>
  history.map(({ at, kind }) => [changeLabels[kind], dateTime(at, timeZone)])

export const projectText = (m: ProjectPage): string =>
  [
    [m.project.name, ...warningsOf(m.project)].join(', '),
    ...pairLines(factsOf(m)),
    'HISTORY',
    ...pairLines(historyOf(m)),
    '',
  ].join('\n')
