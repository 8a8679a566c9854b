/**
 * The subset of undici that net/http1/client.ts uses. bundle.mjs substitutes it for the full package, whose other parts (fetch, mocks, caches) would
 * be a quarter of the code that each thread compiles before a member is ready.
 */
const Dispatcher = require('undici/lib/dispatcher/dispatcher');

// undici's own index.js does the same.
Object.assign(Dispatcher.prototype, require('undici/lib/api'));

exports.Agent = require('undici/lib/dispatcher/agent');
exports.Client = require('undici/lib/dispatcher/client');
exports.Pool = require('undici/lib/dispatcher/pool');
exports.ProxyAgent = require('undici/lib/dispatcher/proxy-agent');
exports.buildConnector = require('undici/lib/core/connect');
exports.interceptors = { redirect: require('undici/lib/interceptor/redirect') };
