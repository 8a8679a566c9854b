/** The `quorate ctl` commands that have a short form, such as `quorate backup`. This file must also run on old Node versions. */
export const SHORT_NAMES: readonly (string | undefined)[] = ['backup', 'du', 'member', 'migrate', 'mirror', 'tenant'];
