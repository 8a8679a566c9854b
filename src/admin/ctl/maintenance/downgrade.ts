/** The `downgrade` commands, which prepare a cluster to run an earlier version. */
import { etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { type Context, EXIT, Failure, type Run } from '../command.ts';
import { MAINTENANCE } from '../methods.ts';
import { headerOnly } from '../show.ts';

const { DowngradeAction } = pb.DowngradeRequest;

export const validate: Run = (context) => requestDowngrade(context, 'validate', DowngradeAction.VALIDATE, versionOf(context));
export const enable: Run = (context) => requestDowngrade(context, 'enable', DowngradeAction.ENABLE, versionOf(context));
export const cancel: Run = (context) => requestDowngrade(context, 'cancel', DowngradeAction.CANCEL, '');

async function requestDowngrade(context: Context, name: string, action: pb.DowngradeRequest.DowngradeAction, version: string): Promise<void> {
	const response = await context.session.call(MAINTENANCE.downgrade, { action, version });
	headerOnly(context, response, `Downgrade ${name} success, cluster version ${response.message.version}`);
}

function versionOf({ args }: Context): string {
	const [version = '', ...more] = args;
	if (version === '' || more.length > 0) {
		throw new Failure(EXIT.badArguments, more.length > 0 ? 'too many arguments' : 'TARGET_VERSION not provided');
	}
	return version;
}
