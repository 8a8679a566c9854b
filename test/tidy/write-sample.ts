/** Writes config/default.yml from the option table, and copies the alert rules into the Helm chart, as part of `npm run fix`. Tidy tests check both. */
import { copyFileSync, writeFileSync } from 'node:fs';
import { sampleText } from '../../src/config/sample.ts';

writeFileSync(new URL('../../config/default.yml', import.meta.url), sampleText());
// A chart can read only its own files, and npm does not pack symbolic links.
copyFileSync(new URL('../../config/prometheus/rules.yml', import.meta.url), new URL('../../config/helm/quorate/files/rules.yml', import.meta.url));
copyFileSync(
	new URL('../../config/helm/quorate/values.yaml', import.meta.url),
	new URL('../../config/helm/quorate/files/defaults.yaml', import.meta.url),
);
