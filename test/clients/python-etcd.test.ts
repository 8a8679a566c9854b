/** Runs python-etcd.py, which uses Debian's python3-etcd (v2 API), against quorate and Debian's etcd, and compares the output. */
// Needs: etcd, python3-etcd
import { testPythonProgram } from './python-program.ts';

testPythonProgram({ program: './python-etcd.py', library: 'python3-etcd', about: 'keys, TTLs, watches, locks, elections and members' });
