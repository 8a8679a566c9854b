/** Certificates on which OpenSSL's and Go's rules for names differ, each under a root CA and an intermediate CA, with etcd's results. */
import { der, type Forged, nameOf, sequence, type Template } from './forge.ts';
import { KUBERNETES_SHAPES, leaf, type Shape, shapeNamed } from './shapes.ts';

export const ALLOW_LISTS = [
	{
		option: 'peer-cert-allowed-cn',
		value: 'peer',
		cases: casesOf({ valid: ['peer', 'app/peer'], invalid: ['peer/app', 'PEER'] }, (name) => ({ subject: nameOf(...name.split('/')) })),
	},
	{
		option: 'peer-cert-allowed-hostname',
		value: 'm1.etcd.test,.etcd.test,m1.etcd,m1.my_net.test.,*.literal.test,single',
		cases: casesOf(
			{
				valid: ['M1.etcd.test', '*.etcd.test', '*.etcd', '*.my_net.test', '*.literal.test'],
				invalid: ['m*.etcd.test', 'a.b.etcd.test', '*.test', 'm1.*.test', 'a.literal.test', '*'],
			},
			(name) => ({ extensions: { '2.5.29.17': sequence(der(0x87, [127, 0, 0, 1]), der(0x82, name)) } }),
		),
	},
] as const;

function casesOf(names: Readonly<Record<'valid' | 'invalid', readonly string[]>>, templateOf: (name: string) => Template): readonly Shape[] {
	return ['under a root CA: an ordinary leaf', KUBERNETES_SHAPES[0]]
		.map(shapeNamed)
		.flatMap(({ name: layout, anchors }) =>
			(['valid', 'invalid'] as const).flatMap((kind) =>
				names[kind].map((name): Shape => ({ name: `${layout}: ${name}`, kind, anchors, chain: [leaf(anchors[0] as Forged, templateOf(name))] })),
			),
		);
}
