/**
 * Acts like the launcher on a Node that is too old: replaces itself with the server. Usage: launch-member.ts MAIN FLAGS.
 */
import { reexec } from '../../../src/cli/reexec.ts';

const [script = '', ...argv] = process.argv.slice(2);
await reexec(process.execPath, [...process.execArgv, script, ...argv]);
