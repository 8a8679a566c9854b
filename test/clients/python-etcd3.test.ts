/** Runs python-etcd3.py, which uses Debian's python3-etcd3, against quorate and Debian's etcd, and compares the output. */
// Needs: etcd, python3-etcd3
import { testPythonProgram } from './python-program.ts';

testPythonProgram({
	program: './python-etcd3.py',
	library: 'python3-etcd3',
	about: 'keys, transactions, watches, leases, locks, history and maintenance',
});
