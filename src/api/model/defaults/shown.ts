/** The settings of a Model as people are to read them. Pure. */
import { fieldAt, withValue } from '../../rules.ts';
import { hasCommonRounds } from '../common-rounds.ts';
import type { ModelSpec, WrittenSpec } from '../model.ts';
import { without } from './complete-spec.ts';
import { EXPLICIT_PATHS, SETTING_PATHS } from './encoding.ts';
import { settingsOf } from './settings.ts';
import { meaningOf } from './spelling.ts';

/** `status.defaults`. It leaves out what is switched off, and what has no effect on this kind of Model. */
export function shownDefaults(written: WrittenSpec, complete: ModelSpec): Readonly<Record<string, string>> {
  const { 'learning.earlyStopping.enabled': _, ...meaning } = meaningOf(complete);
  const values = {
    ...meaning,
    'learning.commonRounds': complete.learning.commonRounds && '{}',
    'serving.gate': complete.serving?.gate && '{}',
  };
  const isUnused = (path: string): boolean =>
    (complete.code !== undefined && /optimizer|batchSize|pace/.test(path)) ||
    (complete.architecture.pretrained?.lora !== undefined && path.endsWith('optimizer.name')) ||
    (hasCommonRounds(complete) && /merge|fanout/.test(path));
  return Object.fromEntries(
    Object.entries(values)
      .filter(([path, value]) => value && value !== '0' && fieldAt(written, path) === undefined && !isUnused(path))
      .map(([path, value]) => [path, String(value)]),
  );
}

/** The text of a signed spec with the real settings in place of their placeholders. What follows from the rows or the fleet is left out. */
export function withSettings(signed: Parameters<typeof withValue>[0], complete: ModelSpec): object {
  const settings = settingsOf(complete);
  const start = without(withValue(signed, 'learning.optimizer', settings.optimizer), EXPLICIT_PATHS);
  return Object.entries(SETTING_PATHS).reduce(
    (shown, [name, path]) =>
      fieldAt(shown, path) === undefined ? shown : withValue(shown, path, fieldAt(settings, name)),
    start,
  );
}
