/** Changes settings in the configuration file, and keeps its comments and order. */

import { accessSync, constants, realpathSync } from 'node:fs'
import { AppError } from '../errors.ts'
import { readTextFile } from '../input/text.ts'
import { writePrivateFile } from '../private-file.ts'
import { documentOf, setSetting, textOfDocument } from '../yaml/document.ts'
import { readSettings } from '../yaml/read-settings.ts'
import { fileShape } from './schema.ts'

/** New values by path, such as `llm.local.url`. Undefined removes the setting. */
export type ConfigChanges = Record<string, unknown>

/** Throws `conflict` and leaves the file alone if it is read-only or the result would be invalid. */
export const editConfigFile = (file: string, changes: ConfigChanges): void => {
  try {
    const target = realpathSync(file)
    accessSync(target, constants.W_OK)
    writePrivateFile(target, edited(readTextFile(target), changes))
  } catch (cause) {
    const why = (cause as AppError).details?.why ?? 'has mistakes'
    const reason = (cause as NodeJS.ErrnoException).code ?? `it ${why}`
    throw new AppError('conflict', `${file} cannot be changed (${reason}).`, {
      cause,
      next: `Edit it yourself and restart Jarvis: ${inWords(changes)}.`,
    })
  }
}

const edited = (text: string, changes: ConfigChanges): string => {
  const document = documentOf(text)
  for (const [setting, value] of Object.entries(changes)) {
    const path = setting.split('.')
    if (value !== undefined) setSetting(document, path, value)
    else if (document.hasIn(path)) document.deleteIn(path)
  }
  const after = textOfDocument(document)
  const [mistake] = readSettings(after, fileShape).mistakes
  if (mistake) throw new Error(`${mistake.path}: ${mistake.text}`)
  return after
}

const inWords = (changes: ConfigChanges): string =>
  Object.entries(changes)
    .map(([setting, value]) =>
      value === undefined ? `no ${setting}` : `${setting}: ${JSON.stringify(value)}`,
    )
    .join(', ')
