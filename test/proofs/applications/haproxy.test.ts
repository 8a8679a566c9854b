/** Runs HAProxy in front of the members. */
import { SYSTEMS } from './deployment.ts';
import { HAPROXY } from './haproxy.ts';
import { describeReverseProxy } from './reverse-proxy.ts';

for (const system of SYSTEMS) {
	describeReverseProxy(HAPROXY, system);
}
