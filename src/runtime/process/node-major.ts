/** The major version of Node that quorate requires, and that its tests run on. This file must also run on old Node versions. */

export const NODE_MAJOR = 26;
