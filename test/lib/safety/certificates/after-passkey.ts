/** Asks for a passkey, and then prints the first certificate of its process. */
import { requestOptions } from '../../../../lib/safety/accounts/factors/web-authn.ts'
import { createAuthority } from '../../../../lib/safety/certificates/authority.ts'

await requestOptions({ host: 'jarvis.home', origins: [] })
const { cert } = await createAuthority({ name: 'Jarvis', domains: ['home'], now: Date.now() })
console.log(cert)
