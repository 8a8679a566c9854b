/** The long tests of the group `kubeadm`. */
import { GO } from '../../runner/setup.ts';
import type { ProveGroup } from './row.ts';

export const KUBEADM: ProveGroup = {
	proves: 'the chart and the drop-in image work on real Kubernetes nodes',
	rows: {
		kubernetes: {
			shows: "the manual's procedures for the chart and for kubeadm work on kubeadm clusters with real kubelets, and lose no acknowledged write",
			files: ['test/kubernetes/*.test.ts'],
			environment: {},
			programs: [GO],
			release: { minutes: 128.1, isOptional: true },
		},
	},
};
