/** The rules that tell a clone from a member that has restarted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PeerAdmission } from '../../../../src/net/peers/admission.ts';

function withSuspect(earlierProbes) {
	const admission = new PeerAdmission();
	admission.setIncumbent('first');
	for (let probe = 0; probe < earlierProbes; probe++) {
		admission.probeSent();
	}
	assert.equal(admission.judge('second'), 'suspect');
	admission.probeSent();
	return admission;
}

test('peer admission: only the response to a later probe proves a clone', () => {
	const admission = withSuspect(3);
	const verdicts = [1, 2, 1].map((responses) => {
		admission.responsesReceived(responses);
		return admission.judge('second');
	});
	assert.deepEqual(verdicts, ['suspect', 'suspect', 'clone']);
});

test('peer admission: a suspect that succeeds the incumbent is not convicted by its own responses', () => {
	const admission = withSuspect(0);
	admission.setIncumbent(null);
	admission.setIncumbent('second');
	admission.probeSent();
	admission.responsesReceived(1);
	assert.equal(admission.judge('second'), 'admitted');
});

test('peer admission: without an incumbent, every process but the clone is admitted', () => {
	const admission = withSuspect(0);
	admission.responsesReceived(1);
	admission.setIncumbent(null);
	const verdicts = ['first', 'second', 'third'].map((id) => admission.judge(id));
	assert.deepEqual(verdicts, ['admitted', 'clone', 'admitted']);
});
