/** Makes copies of programs as release 237ead13 did, which hold settings and private files. */

/** Replaces the keeper's function of this name. */
export const LIST_WITH_SECRETS: string = `list_program() { for one; do list_place "\${one#*:}"; done | cut -f 1-6; }`
