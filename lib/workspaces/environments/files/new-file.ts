/** Writes the first text of a file from a few answers. */
import { stringify } from 'yaml'

export type NewFileAnswers = {
  /** The file to extend. */
  extends?: string | undefined
  description?: string | undefined
  template?: string | undefined
  cores?: number | undefined
  /** MiB. */
  memory?: number | undefined
  /** GiB. */
  disk?: number | undefined
  lifetime?: string | undefined
}

export const newFileText = (answers: NewFileAnswers): string => {
  const { extends: parent, description, lifetime, template, cores, memory, disk } = answers
  const platform = given({ template, cores, memory, disk })
  const settings = given({ extends: parent, description, lifetime })
  const text = stringify({ ...settings, ...(Object.keys(platform).length > 0 && { platform }) })
  return text === '{}\n' ? 'description: ""\n' : text
}

const given = (settings: Record<string, string | number | undefined>) =>
  Object.fromEntries(Object.entries(settings).filter(([, value]) => value && value !== ''))
