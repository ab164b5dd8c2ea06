/** The pages that restore a backup of Jarvis. */

import { html } from 'hono/html'
import { bytes } from '../../lib/base/format.ts'
import { limits } from '../../lib/base/limits.ts'
import { paths } from '../../lib/base/urls.ts'
import { button } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { lines } from './status.ts'

/** Bytes. An upload is in memory several times, and the service may use 512 MiB. */

type Page = { title: string; body: Html }

export const restorePage = ({ folder, fault }: { folder: string; fault?: string }): Page => ({
  title: 'Set-up: Restore',
  body: html`<section class="setup">
<h1>Restore a backup</h1>
${fault ? html`<div class="fault" id="fault" role="alert"><p>${lines(fault)}</p></div>` : ''}
<p>This replaces accounts, settings and history with those of the backup, and restarts Jarvis. What it replaces is kept in the data folder.
Nightly backups are in <code>${shown(folder)}</code>.</p>
<form method="post" action="${paths.setup('restore')}" enctype="multipart/form-data">
<p><label for="backup">Backup</label> <input id="backup" name="backup" type="file" required aria-describedby="backup-hint"></p>
<p class="hint" id="backup-hint">At most ${bytes(limits.upload.most)}. For a larger one, stop Jarvis and run <code>jarvis restore FILE</code>.</p>
<p><label><input type="checkbox" name="overwriteConfig" value="yes"> Also replace a jarvis.yaml, tokens and keys that differ from those in the backup.</label></p>
<p><label for="password">Confirm with your Jarvis password</label> <input id="password" name="password" type="password" autocomplete="current-password" required></p>
<p>${button({ text: 'Restore and restart', kind: 'primary' })}</p>
</form>
<p><a class="btn" href="${paths.setup()}">Back to the set-up</a></p>
</section>`,
})

export const restoredPage = (m: { notes: string[]; warnings: string[] }): Page => ({
  title: 'Set-up: Restore',
  body: html`<section class="setup">
<h1>Jarvis is restarting with the backup.</h1>
${m.notes.map((note) => html`<p>${shown(note)}</p>`)}
${m.warnings.length > 0 ? html`<div class="fault">${m.warnings.map((warning) => html`<p>${shown(warning)}</p>`)}</div>` : ''}
<p role="status">It takes a few seconds. Then log in with an account of the backup.</p>
<p><a href="${paths.hud()}">Open the dashboard</a></p>
</section>`,
})
