/**
 * Build step: assertions and constant numbers of a bundle are written out where they are used. V8 does neither by itself. The message of an assertion is
 * a closure, made at each call; and in modules that are loaded late the bundler turns constants into variables.
 * It relies on the bundler, which gives no inner variable the name of an outermost one.
 */
import { parse } from 'acorn';
import { transform } from 'esbuild';

const OPERATORS = { '+': (a, b) => a + b, '-': (a, b) => a - b, '*': (a, b) => a * b, '/': (a, b) => a / b, '**': (a, b) => a ** b };

/** options: of esbuild, for how the result is printed. */
export async function inline(text, options = {}) {
	const program = parse(text, { ecmaVersion: 'latest' });
	const { define, edits } = constantsOf(program);
	const { code } = await transform(edited(text, [...edits, ...assertionsOf(program, text)]), { ...options, define });
	return code;
}

/** `assert(fact, message)` becomes `(fact) || assert(false, message)`, and a message that is a function its body. */
function assertionsOf(program, text) {
	const isOurs = ({ type, id, start, end }) =>
		type === 'FunctionDeclaration' && /^assert\d*$/.test(id.name) && text.slice(start, end).includes('AssertionError');
	const name = program.body.find(isOurs)?.id.name;
	const edits = [];
	walk(program, ({ type, expression: call }) => {
		if (type !== 'ExpressionStatement' || call.type !== 'CallExpression' || name === undefined || call.callee.name !== name) {
			return;
		}
		const [fact, message] = call.arguments;
		const said = message.type === 'ArrowFunctionExpression' && message.expression ? message.body : message;
		edits.push([call.start, fact.start, ' void(('], [fact.end, said.start, `)||${name}(false,(`], [said.end, call.end, ')))']);
	});
	return edits;
}

/** Those in capitals that get a number as their module is loaded, and never another. Their variables get other names, so that esbuild takes the uses for globals. */
function constantsOf(program) {
	const declarators = program.body.flatMap((node) => (node.kind === 'var' ? node.declarations : []));
	const unset = new Map(declarators.filter(({ id, init }) => init === null && /^[A-Z][A-Z\d_]+$/.test(id.name)).map(({ id }) => [id.name, id]));
	const writes = countWrites(program);
	const values = new Map();
	const edits = [];
	for (const { expression } of declarators.flatMap(({ init }) =>
		init?.callee?.name === '__esm' ? init.arguments[0].properties[0].value.body.body : [],
	)) {
		const name = expression?.operator === '=' ? expression.left.name : undefined;
		const value = unset.has(name) && writes.get(name) === 1 ? numberOf(expression.right, values) : Number.NaN;
		if (Number.isFinite(value)) {
			values.set(name, value);
			edits.push(...[unset.get(name), expression.left].map(({ start, end }) => [start, end, '$inlined']));
		}
	}
	return { define: Object.fromEntries([...values].map(([name, value]) => [name, String(value)])), edits };
}

function countWrites(program) {
	const writes = new Map();
	walk(program, ({ type, left, argument }) => {
		const target = /^(AssignmentExpression|UpdateExpression|ForInStatement|ForOfStatement)$/.test(type) ? (left ?? argument) : null;
		if (target !== null && target.type !== 'MemberExpression') {
			walk(target, ({ name }) => writes.set(name, (writes.get(name) ?? 0) + 1));
		}
	});
	return writes;
}

/** NaN: it is no constant number. */
function numberOf(node, values) {
	if (node.type === 'BinaryExpression' && Object.hasOwn(OPERATORS, node.operator)) {
		return OPERATORS[node.operator](numberOf(node.left, values), numberOf(node.right, values));
	}
	return typeof node.value === 'number' ? node.value : (values.get(node.name) ?? Number.NaN);
}

function walk(node, visit) {
	if (typeof node.type === 'string') {
		visit(node);
	}
	for (const child of Object.values(node)) {
		if (typeof child === 'object' && child !== null) {
			walk(child, visit);
		}
	}
}

/** edits: [start, end, replacement], none of which overlap. */
function edited(text, edits) {
	let result = '';
	let at = 0;
	for (const [start, end, replacement] of edits.toSorted(([a], [b]) => a - b)) {
		result += text.slice(at, start) + replacement;
		at = end;
	}
	return result + text.slice(at);
}
