/** An environment variable that src/clients/testing sets to DESCRIPTOR:FOLDER. The member removes it before reading its options. */
export const TEST_VARIABLE = 'QUORATE_TESTING';

export function takeTestPipe(environment: NodeJS.ProcessEnv): { readonly descriptor: number; readonly folder: string } | null {
	const text = environment[TEST_VARIABLE];
	if (text === undefined) {
		return null;
	}
	delete environment[TEST_VARIABLE];
	const [descriptor = '', ...folder] = text.split(':');
	return { descriptor: Number(descriptor), folder: folder.join(':') };
}
