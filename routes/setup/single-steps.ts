/** The steps of the set-up as scripts post them, one by one. Each returns the name of the next. */
import { AppError } from '../../lib/base/errors.ts'
import { loginFrom } from '../../lib/startup/setup/ssh-key.ts'
import type { WizardStage } from '../../lib/startup/setup/wizard/state.ts'
import type { Wizard } from '../../lib/startup/setup/wizard/wizard.ts'
import type { AppContext } from '../context.ts'
import { personIn } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'
import type { FormFields } from '../http/validate.ts'
import { loginIn, requestIn, targetIn, ticked, tokensIn, words } from './fields.ts'
import { recordCommands, recordWrite } from './record.ts'
import { demandIdle } from './sites.ts'

type Action = (it: {
  c: Ctx
  app: AppContext
  wizard: Wizard
  fields: FormFields
}) => Promise<WizardStage | undefined>

export const singleSteps: Record<WizardStage, Action> = {
  async address({ wizard, fields }) {
    await wizard.readCertificate(fields.address ?? '', targetIn(fields))
    return 'certificate'
  },
  async certificate({ wizard, fields }) {
    if (fields.agree !== 'yes')
      throw new AppError(
        'invalid',
        'The set-up continues only after you have confirmed the fingerprint.',
        {
          next: 'Compare the two, then tick the box. If they differ, somebody may be in between.',
        },
      )
    wizard.confirmCertificate(fields.fingerprint ?? '')
    return 'access'
  },
  async access({ wizard, fields }) {
    const request = requestIn(fields)
    if (fields.way === 'hand') wizard.planByHand(fields.release === '8' ? 8 : 9, request)
    else await wizard.logIn(loginIn(fields), request)
    return 'plan'
  },
  async plan({ c, app, wizard, fields }) {
    if (fields.way === 'do') {
      const { steps = [] } = wizard.values()
      try {
        await wizard.applyPlan()
        recordCommands(c, app, wizard, steps, true)
      } catch (error) {
        recordCommands(c, app, wizard, steps, false)
        throw error
      }
    } else await wizard.useTokens(tokensIn(fields))
    return 'check'
  },
  async check({ wizard, fields }) {
    if (fields.way === 'again') await wizard.check()
    else await wizard.findNodes()
    return fields.way === 'again' ? 'check' : 'nodes'
  },
  async nodes({ wizard, fields }) {
    const names = wizard.values().cluster?.nodes.map((n) => n.name) ?? []
    const edit = (name: string) => ({
      address: (fields[`address.${name}`] ?? '').trim(),
      aliases: words(fields[`aliases.${name}`]),
      mac: (fields[`mac.${name}`] ?? '').trim(),
    })
    await wizard.editNodes(new Map(names.map((name) => [name, edit(name)])))
    return 'ssh'
  },
  async ssh({ wizard, fields }) {
    const { way, keyFile = '', user = 'root', port = '22' } = fields
    if (way === 'none') wizard.withoutSsh()
    else if (way === 'agree')
      await wizard.confirmHostKeys(ticked(fields), Boolean(fields.crashEvidence))
    else {
      if (way === 'file' && keyFile.trim() === '')
        throw new AppError('invalid', 'Which file?', {
          next: 'Name a key, or let Jarvis create one.',
        })
      const before = way === 'again' ? wizard.values().ssh?.keyFile : undefined
      const named = way === 'file' ? keyFile.trim() : before
      await wizard.chooseSshKey(named, loginFrom(user.trim(), port.trim()))
      return 'ssh'
    }
    return 'write'
  },
  async write({ c, app, wizard, fields }) {
    if (wizard.values().site) demandIdle(app)
    wizard.write({ overwrite: fields.overwrite === 'yes', by: personIn(c).name })
    recordWrite(c, app, wizard)
    return undefined
  },
}
