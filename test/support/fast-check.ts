/** fast-check with the seed of this run. Imported directly, the package would draw a new seed for each property. */
import * as fc from 'fast-check';
import { testSeed } from './seed.ts';

fc.configureGlobal({ seed: testSeed() });

export default fc;
