/** Runs SeaweedFS as a real S3 server. It listens on loopback only, has a single user, and has telemetry disabled. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after } from 'node:test';
import { S3mini } from 's3mini';
import { findBucketServer } from '../../runner/setup.ts';
import { makeTempDirectory } from '../cleanup.ts';
import { eventually } from '../eventually.ts';
import { freePorts } from '../network/free-ports.ts';
import { ServerProcess } from '../processes/server-process.ts';

const HOST = '127.0.0.1';
export const CREDENTIALS = { accessKeyId: 'quorate-test', secretAccessKey: 'not-a-secret' };
export const REGION = 'us-east-1';
/** The server also accepts virtual-hosted bucket names under this domain. */
export const BUCKET_DOMAIN = 's3.localhost';

export interface BucketServer {
	readonly process: ServerProcess;
	readonly endpoint: string;
	/** In the format of the AWS credentials file. */
	readonly credentialsFile: string;
}

/** Starts the server and creates the buckets. The server runs until the test file ends. */
export async function startBucketServer(buckets: readonly string[], directory = makeTempDirectory('buckets')): Promise<BucketServer> {
	const command = findBucketServer();
	assert.ok(command !== null, 'SeaweedFS is missing: install it, or install micromamba and run npm run test:setup');
	const files = makeTempDirectory('bucket-server');
	const users = join(files, 'users.json');
	const credentialsFile = join(files, 'credentials');
	const { accessKeyId, secretAccessKey } = CREDENTIALS;
	const identity = {
		name: 'test',
		credentials: [{ accessKey: accessKeyId, secretKey: secretAccessKey }],
		actions: ['Admin', 'Read', 'Write', 'List'],
	};
	writeFileSync(users, JSON.stringify({ identities: [identity] }));
	writeFileSync(credentialsFile, `[default]\naws_access_key_id = ${accessKeyId}\naws_secret_access_key = ${secretAccessKey}\n`);
	const names = ['master.port', 'master.port.grpc', 'volume.port', 'volume.port.grpc', 'filer.port', 'filer.port.grpc', 's3.port', 's3.port.grpc'];
	const ports = await freePorts(names.length);
	const endpoint = `http://${HOST}:${ports[names.indexOf('s3.port')]}`;
	const server = new ServerProcess({
		name: 'seaweedfs',
		command,
		args: [
			...['server', `-dir=${directory}`, `-ip=${HOST}`, `-ip.bind=${HOST}`, '-master.telemetry=false', '-master.volumeSizeLimitMB=64'],
			...['-volume.max=100', '-filer', '-s3', `-s3.config=${users}`, '-s3.port.iceberg=0', '-s3.iam=false', `-s3.domainName=${BUCKET_DOMAIN}`],
			...names.map((name, i) => `-${name}=${ports[i]}`),
		],
		env: { HOME: files },
		isReady: (line) => /Start Seaweed S3 API Server/.test(line),
	});
	after(() => server.kill());
	await server.start();
	for (const bucket of buckets) {
		const client = new S3mini({ endpoint: `${endpoint}/${bucket}`, region: REGION, ...CREDENTIALS });
		await eventually(() => client.createBucket().catch(() => false), { what: 'a bucket to be created', withinMs: 60_000 });
	}
	return { process: server, endpoint, credentialsFile };
}
