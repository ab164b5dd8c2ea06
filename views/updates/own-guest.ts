/** How the owner updates the guest in which Jarvis runs. */
import { html } from 'hono/html'
import { refIn, type SiteId } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

type Guest = { vmid: number; name: string }

export const ownGuestHtml = (site: SiteId, { vmid, name }: Guest): Html =>
  html`<details class="own-guest"><summary>How to update ${shown(name, String(vmid))}, in which Jarvis runs</summary>
<p>Jarvis does not install the packages of this guest, because a rollback would stop Jarvis and take back its own data.</p>
<ol>
<li>Wait until no job is running, and take a snapshot or a backup on <a href="${paths.guest(refIn(site, vmid))}">the page of the guest</a>.</li>
<li>Log in to the guest with your own SSH client or the console of Proxmox. A terminal of Jarvis loses its connection if the update restarts Docker or Jarvis.</li>
<li>On Debian or Ubuntu, run <code>apt update &amp;&amp; apt full-upgrade</code> as root. Reboot after a new kernel.</li>
<li>If everything works, delete the snapshot. Otherwise roll back in Proxmox; Jarvis then forgets what has happened since the snapshot.</li>
</ol>
<p>This does not <a href="${paths.manual('install', 'update')}">update Jarvis itself</a>.</p></details>`
