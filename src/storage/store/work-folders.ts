/**
 * The folders under <data-dir>/spool in which backups are created and verified (src/services/backups). Leftovers are removed at the next startup. The
 * names must not end in `.spool`: such entries are deleted as files at startup, which fails for a folder.
 */

export const BACKUP_FOLDER = 'backup';
export const VERIFY_FOLDER = 'backup-verify';
