/** Finds etcd's flags and variables in the manifest of a pod, such as kubeadm's /etc/kubernetes/manifests/etcd.yaml. */
import { isObject, type JsonObject } from '../../base/json.ts';
import type { Environment } from '../read-environment.ts';
import { readFlags } from '../read-flags.ts';
import { badConfig, good, type Result } from '../setting.ts';
import { isOptionVariable, type LaunchFile, VALUE_CHARACTERS_MAX } from './invocation.ts';

const PROGRAM = /(?:^|\/)(?:etcd|quorate)$/;
const REFERENCE = /\$\$|\$\(([\w.-]+)\)/g;
const ADVICE = "pass etcd's flags or variables instead";

export function isManifest(root: unknown): root is JsonObject {
	return isObject(root) && 'apiVersion' in root && 'kind' in root;
}

/** A container inherits no variables. `exported` supplies only the values that Kubernetes would compute, such as the pod's address. */
export function readPodManifest({ kind, spec }: JsonObject, exported: Environment): Result<LaunchFile> {
	const containers = listOf(kind === 'Pod' && isObject(spec) ? spec['containers'] : []).filter(isObject);
	const container = containers.length === 1 ? containers[0] : containers.find(({ name }) => name === 'etcd');
	if (container === undefined) {
		return badConfig(`must be the manifest of a Pod with a container named etcd: ${ADVICE}`);
	}
	const command = [...listOf(container['command']), ...listOf(container['args'])].map(String);
	const args = command.slice(PROGRAM.test(command[0] ?? '') ? 1 : 0);
	if (args[0]?.startsWith('-') === false || listOf(container['envFrom']).length > 0) {
		return badConfig(`the container must run etcd directly, and without envFrom: ${ADVICE}`);
	}
	if (!readFlags(args).ok && !/etcd|quorate/.test([container['name'], container['image'], command[0]].join())) {
		return badConfig(`the container appears to run another program than etcd: ${ADVICE}`);
	}
	const variables = new Map<string, string | undefined>();
	for (const { name, value, valueFrom } of listOf(container['env']).filter(isObject)) {
		variables.set(String(name), isObject(valueFrom) ? exported[String(name)] : expand(String(value ?? ''), variables));
	}
	const argv = args.flatMap((arg) => expand(arg, variables) ?? []);
	const unknown = [...variables].flatMap(([name, value]) => (value === undefined ? [name] : []));
	if (argv.length < args.length || unknown.some(isOptionVariable)) {
		return badConfig(`the values of these variables are unknown here: ${unknown.join(', ')}: export those that have valueFrom`);
	}
	return good({ argv, environment: Object.fromEntries(variables), unread: [], ambiguous: [] });
}

/** As in Kubernetes, $$ is a dollar sign, and a reference to an undeclared variable stays as it is. The result is undefined if it cannot be known. */
function expand(text: string, variables: ReadonlyMap<string, string | undefined>): string | undefined {
	let characters = 0;
	const expanded = text.replace(REFERENCE, (reference, name = '') => {
		const value = variables.has(name) ? variables.get(name) : reference.replace('$$', '$');
		characters += value?.length ?? Number.POSITIVE_INFINITY;
		return characters > VALUE_CHARACTERS_MAX ? '' : (value ?? '');
	});
	return characters > VALUE_CHARACTERS_MAX ? undefined : expanded;
}

function listOf(value: unknown): readonly unknown[] {
	return Array.isArray(value) ? value : [];
}
