/** The choice between the last hour and the last day. Each chart keeps its choice in its own parameter of the URL. */
import { SPANS, type SpanName } from '../../../status/rtt-history.ts';
import { addressOf, type RouteParams } from '../data/route.ts';
import { Choice } from '../parts/choice.tsx';

export function spanOf(params: RouteParams, name: string): SpanName {
	return SPANS.find((span) => span === params[name]) ?? 'hour';
}

export function SpanChoice({ params, name }: { readonly params: RouteParams; readonly name: string }) {
	return (
		<>
			{SPANS.map((span) => (
				<Choice key={span} href={addressOf('latency', { ...params, [name]: span })} isCurrent={span === spanOf(params, name)}>
					{span}
				</Choice>
			))}
		</>
	);
}
