/** --initial-cluster is read only on an empty data directory, as in etcd: a list that could not found this member does not stop a later start. Pure. */
import { type CheckedConfig, checkSettings } from '../check.ts';
import type { Config } from '../config.ts';
import { good, type Result, type Setting } from '../setting.ts';

/** Whether the data directory of a member with this configuration holds data. */
export type HasData = (config: Config, settings: readonly Setting[]) => boolean;

export function checkForStart(settings: readonly Setting[], hasData: HasData): Result<CheckedConfig> {
	const checked = checkSettings(settings);
	if (checked.ok) {
		return checked;
	}
	const unlisted = checkSettings(settings.filter(({ name }) => name !== 'initial-cluster'));
	if (!unlisted.ok || !hasData(unlisted.value.config, settings)) {
		return checked;
	}
	const { config, warnings } = unlisted.value;
	const warning = `--initial-cluster: ignored: the data directory has data. An empty one would be refused: ${checked.problem.line}`;
	return good({ config, warnings: [...warnings, warning] });
}
