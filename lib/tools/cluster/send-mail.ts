/** Sends a mail to the recipients that a person has set up; a caller can name no others. */
import * as z from 'zod'
import { harmless, quoted } from '../../base/sanitize.ts'
import { defineActionTool, type PreparedAction, refusal } from '../define-tool.ts'
import { OPERATOR_CHANGE } from '../presets.ts'

const MAX_TEXT = 8000

export const sendMail = defineActionTool({
  name: 'send_mail',
  title: 'Send a mail',
  description:
    'Sends a mail to the recipients in Settings, Alerts. Other recipients are not possible.',
  topic: 'jarvis',
  proof: 'the mail server took it',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'sends mail only to configured addresses',
    },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
    exemptions: ['quorum', 'protection'],
  },
  words: {
    action: 'Send mail {label}',
    button: 'Send',
    event: 'mail',
    noun: 'Mail',
    doing: 'being sent',
    afterFailure: 'See Settings, Alerts.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      subject: z.string().min(1).max(150),
      text: z.string().min(1).max(MAX_TEXT),
    }),
  key: () => 'jarvis',
  prepare: async ({ mail }, { subject, text }, { askedBy, by }): Promise<PreparedAction> => {
    const recipients = mail?.recipients() ?? []
    if (!mail || recipients.length === 0)
      throw refusal('mail', 'conflict', 'There is no mail channel in Settings, Alerts.')
    const title = harmless(subject, 150)
    let taken = false
    return {
      label: `to ${recipients.join(', ')}`,
      targets: [],
      fingerprint: recipients.join(),
      plan: {
        before: 'The mail is not sent.',
        calls: [
          `mail to ${recipients.join(', ')}: ${title}`,
          ...quoted(text.split('\n'), 2000).lines,
        ],
        expected: 'The mail server takes it.',
        showsCalls: true,
        undo: 'none: a sent mail cannot be called back',
        permanent: 'A sent mail cannot be called back',
      },
      whyNot: undefined,
      async run() {
        const sender = harmless(askedBy ?? by.name, 60)
        await mail.send({
          subject: title,
          text: `${quoted(text.split('\n'), MAX_TEXT).lines.join('\n')}\n\nSent by ${sender}.`,
        })
        taken = true
        return { outcome: Promise.resolve({ result: 'ok' }) }
      },
      readBack: async () => ({
        asExpected: taken,
        text: taken ? `The mail server took "${title}".` : 'The mail server has not confirmed it.',
      }),
    }
  },
})
