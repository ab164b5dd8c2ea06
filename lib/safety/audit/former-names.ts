/** The rows of the audit log are chained by their hashes, so they keep the names that earlier releases gave them. */

/** The first release called the id of an action `deed`. */
export const withTodaysFields = ({ deed, ...entry }: Record<string, unknown>): object => ({
  action: deed,
  ...entry,
})

/** A filter has to find what was done under each of its names. */
export const auditNamesOf = (what: string): string[] => {
  if (what === 'change_revert') return [what, 'guest_revert_change']
  const verb = /^environment(?:-file\.|_file_)(write|rename|delete)$/.exec(what)?.[1]
  return verb ? [`environment_file_${verb}`, `environment-file.${verb}`] : [what]
}
