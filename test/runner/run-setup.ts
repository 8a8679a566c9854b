/** `npm run test:setup`: installs the optional programs that tests need. `npm test` itself installs nothing. */
import { installClients } from './setup.ts';

installClients();
