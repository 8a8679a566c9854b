/** Preloaded into pods in place of cluster DNS: resolves SET-N.pods.test to the loopback address 127.0.1.(N + 1). */
const dns = require('node:dns');

const { lookup } = dns;
dns.lookup = (host, ...rest) => {
	const [, ordinal] = /-(\d+)\.pods\.test$/.exec(host) ?? [];
	return lookup(ordinal === undefined ? host : `127.0.1.${Number(ordinal) + 1}`, ...rest);
};
