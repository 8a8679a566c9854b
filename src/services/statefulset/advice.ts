/** The instructions that a pod logs when its cluster cannot continue without the operator. */
import type { Pods } from './pods.ts';
import { type ClusterRecord, podsIn, RECOVER_FROM, RESTORE_FROM } from './record.ts';

/** Returns the ways out of a lost quorum: rebuilding from a surviving pod, or restoring a backup if no pod has data. */
export function recoveryAdvice(pods: Pods, record: ClusterRecord): string {
	const survivors = podsIn(record, 'member');
	const lost = `The volumes of ${podsIn(record, 'lost').join(', ')} are empty. If you can, attach the original volumes again.`;
	const [first] = survivors;
	if (first === undefined) {
		const restore = `Otherwise restore a backup: ${patchCommand(pods, { key: RESTORE_FROM, value: 'latest' })}.`;
		return `${lost} ${restore} To start again without any data, uninstall the release and install it again`;
	}
	const pod = survivors.length === 1 ? first : 'POD';
	const choice = survivors.length === 1 ? '' : ` POD is whichever of ${survivors.join(', ')} has the highest Raft index.`;
	const commands = `${patchCommand(pods, { key: RECOVER_FROM, value: pod })}; kubectl delete pod ${pod}`;
	return `${lost} Otherwise rebuild the cluster from a surviving pod, which may lack the last writes: ${commands}.${choice}`;
}

/** The patch is YAML, because the log would escape the quotes of JSON. kubectl parses a patch that starts with a brace as JSON. */
function patchCommand({ configMap }: Pods, { key, value }: { readonly key: string; readonly value: string }): string {
	return `kubectl patch configmap ${configMap} -p 'data: {${key}: ${value}}'`;
}
