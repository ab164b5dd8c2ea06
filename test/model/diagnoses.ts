/** npm run test:real -- diagnoses URL FAULT…: what a running llama-server makes of faults of the demo. A reader judges that. */
import { person } from '../support/actions.ts'
import { openDemo, playFault } from './demo.ts'

const [localUrl, ...faults] = process.argv.slice(2)
if (!localUrl || faults.length === 0) {
  console.error('Name the address of the server, and faults of the demo.')
  process.exit(2)
}

for (const fault of faults) {
  const stage = await openDemo({ localUrl, isIdle: true })
  const [incident] = await playFault(stage, fault)
  stage.safety.settings.set({ level: 3 }, person.name)
  const job =
    incident && (await stage.jobs.ended(stage.investigations.start(incident.id, person).id))
  const { diagnosis } = (incident && stage.investigations.of(incident.id, person)) ?? {}
  const { text = job?.text ?? 'It opens no incident.', edit, cure, step, plan } = diagnosis ?? {}
  console.log(JSON.stringify({ fault, incident: incident?.says, text, edit, cure, step, plan }))
  await stage.close()
}
process.exit()
