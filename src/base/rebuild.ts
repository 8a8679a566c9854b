/**
 * What is safe to do about a member whose log or store cannot be trusted. Part of every message of damage. Most of what such a directory holds is whole,
 * and it may be the only copy: so it is kept, whatever comes next.
 */
export const REBUILD =
	'keep the data directory, of which the rest may be whole. If most of the other members run, ' +
	"rebuild this member from its peers: move its data directory away, run 'quorate member replace NAME' and start it as that command says " +
	"(or 'etcdctl member remove ID', 'etcdctl member add NAME --peer-urls=URL' and --initial-cluster-state existing). " +
	'If not, import the last snapshot into a new directory';
