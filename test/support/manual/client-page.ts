/** Runs quorate/client in a real browser, on a page with its own origin that imports the output of `npm run build`. */
import { readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { openBrowser } from '../monitoring/dashboard-page.ts';

const CLIENT = fileURLToPath(new URL('../../../dist/client/web.js', import.meta.url));

export class ClientPage {
	readonly page: Page;
	readonly #browser: Browser;
	readonly #server: Server;

	private constructor(page: Page, browser: Browser, server: Server) {
		this.page = page;
		this.#browser = browser;
		this.#server = server;
	}

	/** `html` is the page's content. Its scripts can import the library from /client.js. */
	static async open(html = ''): Promise<ClientPage> {
		const files: Readonly<Record<string, readonly [string, string]>> = {
			'/': ['text/html', `<!doctype html><meta charset="utf-8">${html}`],
			'/client.js': ['text/javascript', readFileSync(CLIENT, 'utf8')],
		};
		const server = createServer(({ url = '/' }, response) => {
			const [type, text] = files[url] ?? ['text/plain', ''];
			response.writeHead(files[url] === undefined ? 404 : 200, { 'content-type': type }).end(text);
		});
		await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
		const browser = await openBrowser();
		const page = await browser.newPage();
		await page.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
		return new ClientPage(page, browser, server);
	}

	async close(): Promise<void> {
		await this.#browser.close();
		this.#server.close();
	}
}
