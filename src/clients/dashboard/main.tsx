/** The dashboard's entry point, bundled by build.mjs. */
import { render } from 'preact';
import { App } from './app.tsx';
import { urlOf } from './data/request.ts';

const { username, password } = new URL(document.baseURI);
if (username === '' && password === '') {
	render(<App />, document.body);
} else {
	// The browser has stored the login by now. If it stayed in the URL, a reload would undo a logout.
	location.replace(urlOf(location.search + location.hash));
}
