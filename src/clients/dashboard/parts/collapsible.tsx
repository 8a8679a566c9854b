/** A section that opens on a click. Its content is rendered only while it is open, because a hidden chart has no width to fit. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';

interface CollapsibleProps {
	readonly title: string;
	/** Shown beside the title, also while the section is closed. */
	readonly hint: ComponentChildren;
	readonly isInitiallyOpen?: boolean;
	readonly children: ComponentChildren;
}

export function Collapsible({ title, hint, isInitiallyOpen = false, children }: CollapsibleProps) {
	const [isOpen, setOpen] = useState(isInitiallyOpen);
	return (
		<details class="collapsible" open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
			<summary>
				<h2>{title}</h2> <span class="faint">{hint}</span>
			</summary>
			{isOpen && children}
		</details>
	);
}
