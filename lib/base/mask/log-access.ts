/** Any log can hold a password that no mask recognises, so a viewer reads none. */

export type LogReader = { scope: 'view' | 'operate' | 'admin' } | undefined

/** The scope of a tool or route that returns a log. */
export const LOG_SCOPE = 'operate'

/** For a page that a viewer may open, and that has a log as one of its parts. */
export const mayReadLogs = (reader: LogReader): boolean =>
  reader !== undefined && reader.scope !== 'view'

export const LOG_HIDDEN = 'Reading a log needs the role operate, because it may contain passwords.'

/** Whether a line of the evidence of an incident quotes a log. */
export const isLogLine = ({ key }: { key?: string | undefined }): boolean =>
  key === 'log' || key === 'hint'
