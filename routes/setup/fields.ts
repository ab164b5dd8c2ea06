/** Reads the forms of the set-up. Each function throws `invalid` for a wrong value. */
import { AppError } from '../../lib/base/errors.ts'
import { DEFAULT_SITE } from '../../lib/base/sites.ts'
import { placesFrom, roles, rolesFrom, tokensFrom } from '../../lib/startup/setup/options.ts'
import { labelFrom } from '../../lib/startup/setup/site-file.ts'
import { loginFrom } from '../../lib/startup/setup/ssh-key.ts'
import type { WizardAnswers } from '../../lib/startup/setup/wizard/proposal.ts'
import type { WizardSite } from '../../lib/startup/setup/wizard/state.ts'
import type { FormFields } from '../http/validate.ts'

/** Every address form names its site, so that a forgotten or expired wizard cannot change another. */
export const targetIn = ({ site, name, renew }: FormFields): WizardSite | undefined => {
  if (site !== undefined) return { ...labelFrom(site, name), isNew: true }
  return renew && renew !== DEFAULT_SITE ? { ...labelFrom(renew), isNew: false } : undefined
}

/** `agree.pve` = the fingerprint that was shown beside the check box. */
export const ticked = (fields: FormFields) =>
  new Map(
    Object.entries(fields).flatMap(([name, value]): [string, string][] =>
      name.startsWith('agree.') && value ? [[name.slice('agree.'.length), value]] : [],
    ),
  )

export const words = (text: string | undefined) => (text ?? '').split(/[,\s]+/).filter(Boolean)

export const requestIn = (fields: FormFields) => ({
  roles: rolesFrom(roles.filter((role) => fields[`role.${role}`] === 'yes')),
  places: placesFrom(fields.pool?.trim(), words(fields.storages)),
})

export const loginIn = ({ user = '', password = '', otp = '' }: FormFields) => {
  if (password === '')
    throw new AppError('invalid', 'The password is missing.', {
      next: 'Enter it, or use API tokens, under More options.',
    })
  const name = user.trim() || 'root'
  return { user: name.includes('@') ? name : `${name}@pam`, password, otp: otp.trim() || undefined }
}

export const tokensIn = (fields: FormFields) =>
  tokensFrom(
    roles.map((role) => ({
      role,
      id: (fields[`id.${role}`] ?? '').trim(),
      secret: (fields[`secret.${role}`] ?? '').trim(),
    })),
  )

const parseNodeAddress = (word: string): [string, string] => {
  const [, node, address] = /^([^=]+)=(.+)$/.exec(word) ?? []
  if (node && address) return [node, address]
  throw new AppError('invalid', 'Each address of another node needs the name of that node.', {
    next: 'Write it as pve2=192.168.1.11.',
  })
}

const addressIn = ({ address = '', way, password }: FormFields): string => {
  if (address.trim() !== '') return address.trim()
  const lacksBoth = way !== 'hand' && !password
  throw new AppError(
    'invalid',
    lacksBoth ? 'The address and the password are missing.' : 'The address is missing.',
    { next: 'Use the address of any node, for example 192.168.1.10 or pve.lan:8006.' },
  )
}

export const answersIn = (fields: FormFields): WizardAnswers => {
  const { password: _, ...form } = fields
  return {
    ...requestIn(fields),
    address: addressIn(fields),
    site: targetIn(fields),
    login: fields.way === 'hand' ? undefined : loginIn(fields),
    ssh: loginFrom(fields.sshUser?.trim() || 'root', fields.sshPort?.trim() || '22'),
    keyFile: fields.keyFile?.trim() || undefined,
    addresses: new Map(words(fields.addresses).map(parseNodeAddress)),
    form,
  }
}
