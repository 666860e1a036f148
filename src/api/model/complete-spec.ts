/** Turns a Model's spec as it was written into the complete spec of charters, agreements and jobs. Pure. See ADR 42. */
import { isRecord } from '../../lib/base/index.ts';
import { fieldAt } from '../rules.ts';
import { withCodeDefaults } from './code-defaults.ts';
import { dataOf, hasOwnProbe } from './data.ts';
import { chosen, GENERAL_DEFAULTS } from './explicit.ts';
import { WITNESS_DEFAULTS } from './learning.ts';
import { chosenLoraRate } from './lora-defaults.ts';
import type { ModelSpec } from './model.ts';
import { DEFAULT_OPTIMIZER } from './optimizer.ts';
import { isTabular } from './tabular.ts';

/** Values that a spec has although nobody chose them, as text, by the path of their field. */
export type Defaulted = Readonly<Record<string, string>>;

const RATE = 'learning.optimizer.learningRate';

/** The API server stores the general defaults of these fields, so only `explicit` shows that such a value was chosen. */
const STORED_DEFAULTS: readonly string[] = ['learning.fanout', 'learning.earlyStopping.patience'];

/** Whether a program has filled in all defaults, as in an agreement, or in a Model or backup of release 0.3.0. */
export const isComplete = (written: unknown): boolean =>
  Object.keys(WITNESS_DEFAULTS).every((name) => fieldAt(written, `learning.${name}`) !== undefined);

/** Whether some defaults of this model are not the general ones. */
export const hasOwnDefaults = ({ architecture, data, code }: ModelSpec): boolean =>
  code !== undefined ||
  data?.split.given === true ||
  (data !== undefined && (architecture.pretrained !== undefined || hasOwnProbe(data) || isTabular({ architecture })));

/** Adds the defaults that the API server leaves out. */
export function withDefaults(spec: ModelSpec): ModelSpec {
  const { learningRate, batchSize, localSteps, everyAge, testRows } = GENERAL_DEFAULTS;
  const fill = <T extends object>(given: T, defaults: Partial<T>): T => ({ ...defaults, ...given });
  const { learning, versions } = spec;
  const data = dataOf(spec);
  return {
    ...spec,
    learning: {
      ...fill(learning, { ...WITNESS_DEFAULTS, batchSize, localSteps }),
      optimizer: fill(learning.optimizer, { name: DEFAULT_OPTIMIZER.name, learningRate }),
    },
    versions: fill(versions, { everyAge }),
    ...(data && { data: { ...data, split: fill(data.split, { testRows }) } }),
  };
}

/** The fields that `written` has, and whose values validators would replace with the default for this kind of model. */
function ambiguousFields(spec: ModelSpec, written: unknown): readonly string[] {
  const { architecture, learning, versions, data } = withDefaults(spec);
  if (data === undefined || !hasOwnDefaults(spec)) return [];
  const choices = {
    ...((architecture.pretrained !== undefined || hasOwnProbe(data) || data.split.given) && {
      'data.split.testRows': chosen(data.split, 'testRows'),
    }),
    ...(isTabular(spec) && { 'learning.batchSize': chosen(learning, 'batchSize') }),
    ...(architecture.pretrained && { [RATE]: chosen(learning.optimizer, 'learningRate') }),
    ...(architecture.pretrained?.lora && {
      [RATE]: chosenLoraRate(learning.optimizer),
      'learning.batchSize': chosen(learning, 'batchSize'),
      'learning.localSteps': chosen(learning, 'localSteps'),
      'versions.everyAge': chosen(versions, 'everyAge'),
    }),
    ...(spec.code && {
      'learning.localSteps': chosen(learning, 'localSteps'),
      'learning.merge': chosen(learning, 'merge'),
      'learning.fanout': chosen(learning, 'fanout'),
      'learning.earlyStopping.patience': learning.earlyStopping && chosen(learning.earlyStopping, 'patience'),
      'versions.everyAge': chosen(versions, 'everyAge'),
    }),
  };
  return Object.entries(choices).flatMap(([path, choice]) =>
    choice === undefined && fieldAt(written, path) !== undefined ? path : [],
  );
}

/** The API server stores this optimizer for a Model without one. Later edits are merged into it. */
const hasStoredOptimizer = (written: unknown): boolean =>
  fieldAt(written, 'learning.optimizer.name') === DEFAULT_OPTIMIZER.name &&
  fieldAt(written, RATE) === DEFAULT_OPTIMIZER.learningRate &&
  fieldAt(written, 'learning.optimizer.momentum') !== undefined;

export interface SpecOrigin {
  /** The spec before it was parsed. Default: the spec itself, as the API server stores it. */
  readonly written?: unknown;
  /** The last result of {@link defaultedFields} for the same Model. */
  readonly defaulted?: Defaulted | undefined;
}

/** The values of a spec that were filled in, and give way to other defaults. Once a value is changed, it is a choice. */
export function defaultedFields(spec: ModelSpec, { written = spec, defaulted }: SpecOrigin = {}): Defaulted {
  const wasFilledIn = (path: string, value: string): boolean =>
    STORED_DEFAULTS.includes(path) ||
    (path === RATE && hasStoredOptimizer(written)) ||
    (defaulted === undefined ? isComplete(written) : defaulted[path] === value);
  return Object.fromEntries(
    ambiguousFields(spec, written)
      .map((path) => [path, String(fieldAt(written, path))] as const)
      .filter(([path, value]) => wasFilledIn(path, value)),
  );
}

/** A spec with all defaults, and with `explicit` where a choice looks like a default. A complete spec stays as it is. */
export function completeSpec(spec: ModelSpec, origin: SpecOrigin = {}): ModelSpec {
  const defaulted = defaultedFields(spec, origin);
  const withChoices = ambiguousFields(spec, origin.written ?? spec)
    .filter((path) => defaulted[path] === undefined)
    .reduce((complete, path) => withExplicit(complete, path.split('.')), withDefaults(spec));
  return withCodeDefaults(withChoices);
}

function withExplicit<T>(parent: T, [step = '', ...rest]: readonly string[]): T {
  if (!isRecord(parent)) return parent;
  if (rest.length > 0) return { ...parent, [step]: withExplicit(parent[step], rest) };
  return { ...parent, explicit: [...new Set(Array.isArray(parent.explicit) ? parent.explicit : []), step] };
}
