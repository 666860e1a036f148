/** Who trains a Model and who serves it. The operator and the validators decide with the same functions. See ADR 73. */
import type { ValidatorNode } from '../validator-node.ts';
import { isTrained } from './data.ts';
import type { WrittenSpec } from './model.ts';

type Labels = Readonly<Record<string, string>>;

/** A member of a charter, or a ValidatorNode. */
export interface Selectable {
  readonly role: string;
  readonly labels?: Labels | undefined;
}

export const selectable = ({ metadata, spec }: Pick<ValidatorNode, 'metadata' | 'spec'>): Selectable => ({
  role: spec.role ?? 'validator',
  labels: metadata.labels,
});

const matches = (selector: Labels | undefined, { labels }: Selectable): boolean =>
  Object.entries(selector ?? {}).every(([name, value]) => labels?.[name] === value);

/** Whether it trains the Model and votes on its versions. On the files of a Model without data, all validators decide. */
export const trains = (who: Selectable, spec: Partial<WrittenSpec>): boolean =>
  who.role === 'validator' && matches(spec.learning?.validatorSelector, who);

/** Whether it computes answers. Only trainers have the latest weights, and only validators the stake key that a receipt names. */
export function serves(who: Selectable, spec: WrittenSpec): boolean {
  const { validatorSelector, version, receipts } = spec.serving ?? {};
  if (!matches(validatorSelector, who)) return false;
  if (version === 'latest' && isTrained(spec)) return trains(who, spec);
  return who.role === 'validator' || (who.role === 'server' && receipts !== 'always');
}

/** The labels that a selector of these specs asks for; undefined if there are none. */
export function selectedLabels(labels: Labels | undefined, specs: readonly WrittenSpec[]): Labels | undefined {
  const selected = Object.entries(labels ?? {}).filter(([name, value]) =>
    specs.some(({ learning, serving }) => [learning, serving].some((one) => one?.validatorSelector?.[name] === value)),
  );
  return selected.length === 0 ? undefined : Object.fromEntries(selected);
}
