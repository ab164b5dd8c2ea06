/** The pool of restored guests and of copies for tests. The role restore creates and deletes only there. */
export const RESTORE_POOL = 'jarvis-restore'
/** As for all that the set-up makes, so that its removal finds it. */
export const RESTORE_POOL_COMMENT = 'Jarvis: restore'
