/** The options with which the pods of a Kubernetes StatefulSet manage their own membership. */
import type { OptionSpec } from './spec.ts';

export const STATEFULSET_OPTIONS = {
	statefulset: {
		group: 'quorate',
		type: 'text',
		default: '',
		help: 'Name of the Kubernetes StatefulSet to which this pod belongs. The pods then found the cluster, join it and leave it automatically. Replaces --initial-cluster.',
	},
	'restore-from': {
		group: 'quorate',
		type: 'text',
		default: '',
		help: "With --statefulset, founds the cluster from a backup in --backup-target instead of empty: latest, a backup's name, or a time such as 2026-12-24T03:00:00Z. Has no effect once the cluster exists.",
	},
	'service-account-dir': {
		group: 'quorate',
		type: 'text',
		default: '',
		help: "Directory with the files token, ca.crt and namespace, with which --statefulset calls the Kubernetes API. If empty, the pod's standard mount is used.",
	},
} as const satisfies Readonly<Record<string, OptionSpec>>;
