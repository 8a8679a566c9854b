/**
 * Detects that v3 auth is enabled while the v2 API still allows anonymous access. As in etcd, v2 has its own users and is not protected by v3 auth.
 * The dashboard shows an alert for this condition. Each member also logs a warning when the condition arises.
 */

import type { ReadView } from '../../base/engine.ts';
import { readAuthState } from '../../state/auth/auth-tree.ts';
import { isV2AuthEnabled } from '../../state/v2/auth/auth-tree.ts';

/** Assumes that --v2-anonymous-access is on. */
export function isV2Exposed(view: ReadView): boolean {
	return readAuthState(view).enabled && !isV2AuthEnabled(view);
}
