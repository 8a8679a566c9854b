/** Runs HAProxy in front of three members. `npm run prove -- applications` adds etcd as the control, and the other programs. */
// Tier: extended
// Needs: etcdctl, haproxy
import { HAPROXY } from '../proofs/applications/haproxy.ts';
import { describeReverseProxy } from '../proofs/applications/reverse-proxy.ts';

describeReverseProxy(HAPROXY, 'quorate');
