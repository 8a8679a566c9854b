/** A self-contained HTML page for tables and plots, without scripts or external resources. Pure. */
import { escapeText } from './svg-plot.ts';

const STYLE = `:root{color-scheme:light dark;--ink:#1b1f24;--paper:#fff;--grid:#d9dde2;--c0:#0b62d6;--c1:#c2410c;--c2:#15803d;--c3:#8250df;--c4:#a16207;--c5:#db2777;--c6:#6b7280}
@media(prefers-color-scheme:dark){:root{--ink:#e6e8ea;--paper:#14171a;--grid:#363c42;--c0:#6cb0ff;--c1:#ff9d5c;--c2:#5fd08a;--c3:#c4a7ff;--c4:#facc15;--c5:#f9a8d4;--c6:#a8b0ba}}
body{font:14px/1.45 system-ui,sans-serif;color:var(--ink);background:var(--paper);margin:0 auto;max-width:1180px;padding:1rem}
table{border-collapse:collapse;display:block;overflow-x:auto}th,td{padding:.15rem .7rem .15rem 0;text-align:right;border-bottom:1px solid var(--grid);white-space:nowrap}
th:first-child,td:first-child{text-align:left}.plots{display:flex;flex-wrap:wrap;align-items:start;gap:1rem;margin-bottom:1rem}svg{width:560px;max-width:100%;height:auto}
svg text{font-size:11px;fill:currentColor}svg .title{font-weight:600;font-size:12px}.grid{stroke:var(--grid)}.line{fill:none;stroke-width:1.8}
.d1{stroke-dasharray:6 4}.d2{stroke-dasharray:2 3}.c0{stroke:var(--c0)}.c1{stroke:var(--c1)}.c2{stroke:var(--c2)}
.c3{stroke:var(--c3)}.c4{stroke:var(--c4)}.c5{stroke:var(--c5)}.c6{stroke:var(--c6)}code,.summary{overflow-wrap:anywhere}
h1{font-size:1.4rem}.summary{flex:1 1 20rem}`;

/** `title` is text, and `body` is HTML. */
export function htmlPage({ title, body }: { readonly title: string; readonly body: string }): string {
	return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'"><title>${escapeText(title)}</title><style>${STYLE}</style></head>
<body>${body}
</body></html>
`;
}

/** The cells are text. The first row is the heading. */
export function htmlTable(rows: readonly (readonly string[])[]): string {
	return `<table>${rows.map((cells, i) => rowOf(cells, i === 0 ? 'th' : 'td')).join('\n')}</table>`;
}

function rowOf(cells: readonly string[], tag: 'td' | 'th'): string {
	return `<tr>${cells.map((cell) => `<${tag}>${escapeText(cell)}</${tag}>`).join('')}</tr>`;
}
