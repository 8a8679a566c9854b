/**
 * Acts like the launcher on a Node that is too old: starts the server as a child process and stands in for it. Usage: launch-member.ts MAIN FLAGS.
 */
import { reexec } from '../../../src/cli/reexec.ts';

const [script = '', ...argv] = process.argv.slice(2);
reexec({ node: process.execPath, script, argv });
