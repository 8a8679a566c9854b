/**
 * Shortens a text in its middle, because keys and host names often differ only at the end. A number is kept whole or left out, because a part of it
 * would read as another number. `charactersMax` must be at least 1.
 */
export function shortenMiddle(text: string, charactersMax: number): string {
	const characters = [...text];
	if (characters.length <= charactersMax) {
		return text;
	}
	const splitsNumber = (at: number): boolean => /^\d\d$/.test(`${characters[at - 1]}${characters[at]}`);
	const earliestTail = characters.length - (charactersMax - 1);
	let tail = earliestTail + Math.floor((charactersMax - 1) / 3);
	while (splitsNumber(tail) && tail > earliestTail) {
		tail -= 1;
	}
	let head = tail - earliestTail;
	while (splitsNumber(head)) {
		head -= 1;
	}
	while (splitsNumber(tail)) {
		tail += 1;
	}
	return [...characters.slice(0, head), '…', ...characters.slice(tail)].join('');
}
