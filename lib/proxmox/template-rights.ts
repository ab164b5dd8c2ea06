/** The optional privilege with which environments download their templates. */
import { grantRole } from './grants.ts'

/** `apl_download` of PVE/API2/Nodes.pm. */
export const DOWNLOAD_PRIVILEGE = 'Datastore.AllocateTemplate'

/** With Datastore.Audit, because a permission on a storage replaces the inherited ones. */
export const TEMPLATES_ROLE = {
  name: 'JarvisTemplates',
  privileges: [DOWNLOAD_PRIVILEGE, 'Datastore.Audit'],
}

/** What the privilege allows, and the commands that grant it to a token. */
export const allowDownloads = (tokenId: string | undefined, storage: string): string => {
  const path = `/storage/${/^[\w.-]+$/.test(storage) ? storage : 'STORAGE'}`
  const commands = grantRole({ path, role: TEMPLATES_ROLE, id: tokenId }).join('; ')
  return `To let Jarvis download missing templates, grant ${DOWNLOAD_PRIVILEGE}, which also allows uploading and replacing templates and ISO images on that storage. On a node, as root: ${commands}`
}
