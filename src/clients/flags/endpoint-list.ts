/** Converts endpoint addresses that etcdctl accepts, such as `:2379`, into a form that Node's URL parser accepts. */

const WITHOUT_HOST = /^((?:https?:\/\/)?)(:\d+\/?)$/i;
/** etcdctl 3.4 accepts brackets around an IPv4 address, and Kubernetes courses use that form. */
const BRACKETED_IPV4 = /^((?:https?:\/\/)?)\[(\d+(?:\.\d+){3})\]/i;

/** `items` is the value of --endpoints. The list may be enclosed in brackets, as in YAML. An address without a host means 127.0.0.1. */
export function normalizeEndpoints(items: readonly string[]): readonly string[] {
	const list = items.join(',');
	const isBracketed = /^\[.*\]$/.test(list) && !URL.canParse(`http://${list}`);
	const endpoints = isBracketed ? list.slice(1, -1).split(',') : items;
	return endpoints.map((each) => withHost(each.trim().replace(BRACKETED_IPV4, '$1$2'), '127.0.0.1')).filter((each) => each !== '');
}

/** Inserts the host into `:2379` or `http://:2379`. Any other address is returned unchanged. */
export function withHost(address: string, host: string): string {
	return address.replace(WITHOUT_HOST, (_, scheme: string, port: string) => `${scheme}${host}${port}`);
}
