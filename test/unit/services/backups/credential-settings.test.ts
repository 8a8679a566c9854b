/** Tests how the AWS environment variables select a credential service. No test in this file sends a request. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Environment } from '../../../../src/services/backups/targets/credentials.ts';
import { podIdentityService } from '../../../../src/services/backups/targets/pod-identity.ts';
import { webIdentityService } from '../../../../src/services/backups/targets/web-identity.ts';

const ROLE = { AWS_ROLE_ARN: 'role', AWS_WEB_IDENTITY_TOKEN_FILE: '/token' };

function sts(environment: Environment, s3Region = 'eu-central-1', s3Endpoint = `https://s3.${s3Region}.amazonaws.com`): string {
	return webIdentityService({ s3Endpoint, s3Region }, { ...ROLE, ...environment }).url.origin;
}

function agent(url: string): string {
	return podIdentityService({ AWS_CONTAINER_CREDENTIALS_FULL_URI: url, AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: '/token' }).url.href;
}

test("backups: web identity: the default STS endpoint is in the pod's region, or else in the bucket's", () => {
	assert.equal(sts({}), 'https://sts.eu-central-1.amazonaws.com');
	assert.equal(sts({ AWS_DEFAULT_REGION: 'us-east-1' }), 'https://sts.us-east-1.amazonaws.com');
	assert.equal(sts({ AWS_REGION: 'us-west-2', AWS_DEFAULT_REGION: 'us-east-1' }), 'https://sts.us-west-2.amazonaws.com');
});

test("backups: web identity: the default STS endpoint is in the bucket's partition", () => {
	assert.equal(sts({}, 'us-gov-west-1'), 'https://sts.us-gov-west-1.amazonaws.com');
	assert.equal(sts({}, 'cn-north-1', 'https://s3.cn-north-1.amazonaws.com.cn'), 'https://sts.cn-north-1.amazonaws.com.cn');
	assert.equal(sts({}, 'eusc-de-east-1', 'https://s3.eusc-de-east-1.amazonaws.eu'), 'https://sts.eusc-de-east-1.amazonaws.eu');
});

test('backups: web identity: AWS_ENDPOINT_URL_STS overrides AWS_ENDPOINT_URL, which overrides the default', () => {
	assert.equal(sts({ AWS_ENDPOINT_URL: 'https://all.test' }), 'https://all.test');
	assert.equal(sts({ AWS_ENDPOINT_URL: 'https://all.test', AWS_ENDPOINT_URL_STS: 'https://sts.test' }), 'https://sts.test');
});

test('backups: web identity: a bucket outside AWS has no default STS endpoint', () => {
	assert.throws(() => sts({}, 'us-east-1', 'https://minio.test'), /requires AWS_ENDPOINT_URL_STS/);
});

test('backups: web identity: an error names the invalid variable', () => {
	for (const [name, value] of [
		['AWS_ROLE_ARN', ''],
		['AWS_WEB_IDENTITY_TOKEN_FILE', ''],
		['AWS_ROLE_SESSION_NAME', 'two words'],
		['AWS_REGION', 'other.test/'],
		['AWS_ENDPOINT_URL_STS', 'sts.test'],
		['AWS_ENDPOINT_URL_STS', 'https://user:password@sts.test'],
	] as const) {
		assert.throws(() => sts({ [name]: value }), { kind: 'settings', message: new RegExp(name) });
	}
});

test('backups: pod identity: the address of the agent has no default', () => {
	assert.throws(() => agent(''), /requires AWS_CONTAINER_CREDENTIALS_FULL_URI/);
});

test('backups: pod identity: plaintext is allowed only for loopback and the agent', () => {
	for (const url of ['http://169.254.170.23/v1/credentials', 'http://[fd00:ec2::23]/v1/credentials', 'http://127.0.0.1:1/', 'https://agent.test/']) {
		assert.equal(agent(url), url);
	}
	for (const url of ['http://agent.test/', 'http://127.0.0.1.test/', 'http://192.0.2.1/']) {
		assert.throws(() => agent(url), /must use https:/);
	}
});
