/** The operator interrupts a command, and runs it again if it has failed. */

export const accident = {
	async mishandle(drill, start) {
		const attempt = start();
		await Promise.race([attempt.ended, drill.shortWhile()]);
		drill.site.report.comment('Ctrl-C');
		attempt.signal('SIGINT');
		return attempt;
	},
};
