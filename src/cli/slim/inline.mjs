/**
 * Build step: assertions and constant numbers of a bundle are written out where they are used, and its other constants become such for V8. The
 * message of an assertion is a closure, made at each call; and in modules that are loaded late the bundler turns constants into variables.
 * It relies on the bundler, which gives no inner variable the name of an outermost one.
 */
import { parse } from 'acorn';
import { transform } from 'esbuild';

const OPERATORS = { '+': (a, b) => a + b, '-': (a, b) => a - b, '*': (a, b) => a * b, '/': (a, b) => a / b, '**': (a, b) => a ** b };

/** options: of esbuild, for how the result is printed. */
export async function inline(text, options = {}) {
	const program = parse(text, { ecmaVersion: 'latest' });
	const { define, edits, holders } = constantsOf(program);
	const banner = `${options.banner ?? ''}${holders}`;
	const { code } = await transform(edited(text, [...edits, ...assertionsOf(program, text)]), { ...options, banner, define });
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

/**
 * What gets its value as its module is loaded, and never another. A number in capitals is written out. Anything else but a function becomes a field of a
 * constant, one for each module: V8 knows of a field that it was written once, and of a variable it does not. The variables get other names, so that esbuild
 * takes the uses for globals.
 */
function constantsOf(program) {
	const declarators = program.body.flatMap((node) => (node.kind === 'var' ? node.declarations : []));
	const unset = new Map(declarators.filter(({ init }) => init === null).map(({ id }) => [id.name, id]));
	const modules = declarators.flatMap(({ init }) => (init?.callee?.name === '__esm' ? [init.arguments[0].properties[0].value.body.body] : []));
	const writes = countWrites(program);
	const isConstant = ({ left, right }) => unset.has(left.name) && writes.get(left.name) === 1 && !/Class|Function/.test(right.type);
	const numbers = new Map();
	const holders = new Set();
	const define = {};
	const edits = [];
	for (const [at, statements] of modules.entries()) {
		for (const { left, right } of statements.flatMap(assignmentsOf).filter(isConstant)) {
			const number = /^[A-Z][A-Z\d_]+$/.test(left.name) ? numberOf(right, numbers) : Number.NaN;
			const renamed = [unset.get(left.name)];
			if (Number.isFinite(number)) {
				numbers.set(left.name, number);
				define[left.name] = String(number);
				renamed.push(left);
			} else {
				holders.add(`$of${at}`);
				define[left.name] = `$of${at}.${left.name}`;
			}
			edits.push(...renamed.map(({ start, end }) => [start, end, '$inlined']));
		}
	}
	return { define, edits, holders: [...holders].map((name) => `const ${name}={};`).join('') };
}

/** Of a statement: one, or one for each name of `({ a, b } = c)`. */
function assignmentsOf({ expression }) {
	if (expression?.operator !== '=') {
		return [];
	}
	const { left, right } = expression;
	return left.type === 'ObjectPattern' ? left.properties.map(({ value = {} }) => ({ left: value, right: left })) : [{ left, right }];
}

function countWrites(program) {
	const writes = new Map();
	walk(program, ({ type, left, argument }) => {
		const target = /^(AssignmentExpression|UpdateExpression|ForInStatement|ForOfStatement)$/.test(type) ? (left ?? argument) : null;
		if (target !== null && target.type !== 'MemberExpression') {
			const names = new Set();
			walk(target, ({ name }) => names.add(name));
			for (const name of names) {
				writes.set(name, (writes.get(name) ?? 0) + 1);
			}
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
