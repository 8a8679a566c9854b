/** Makes values that compress as Kubernetes objects do: a little on their own, and much better with others of the same kind. */
import { SeededRandom } from '../../../src/base/random.ts';

const FIELDS = 120;

/** Values of one `kind` have the same field names and differ in every tenth field. Each has about 4 kB. compat/format-2.test.ts has stored some. */
export function similarValue(kind: number, random: SeededRandom): string {
	const shared = new SeededRandom(kind + 1);
	const word = (source: SeededRandom): string => source.below(2 ** 30).toString(36);
	const fields = Array.from({ length: FIELDS }, (_, i) => [`example.com/field-${word(shared)}`, word(i % 10 === 0 ? random : shared)]);
	return JSON.stringify(Object.fromEntries(fields));
}
