/**
 * A budget belongs to rows. Nobody can tell whether two files are about the same people, so all private Models of a namespace count as
 * training on the same rows, unless the later of two says otherwise. A Model gets steps only if its whole run fits: half a run would spend
 * the rest of the budget on weights that nobody wants. Pure. See ADR 32.
 */
import { composedEpsilon } from '../../ml/learning/privacy/budget.ts';
import type { Entry, PrivateModel } from './ledger.ts';

/** Where a Model stands with its rows. All figures are epsilons at its own delta. */
export interface Standing {
  /** What its rows have spent so far, in all Models. */
  readonly spent: number;
  /** Set if it gets no steps. */
  readonly refusal?:
    | { readonly is: 'exceeded'; readonly needed: number; readonly allowed: number; readonly others: readonly string[] }
    | { readonly is: 'damaged'; readonly key: string };
}

type Keyed = Pick<PrivateModel, 'key' | 'entry'>;

const byAge = (a: Keyed, b: Keyed): number => a.entry.since.localeCompare(b.entry.since) || a.key.localeCompare(b.key);

/** Of two Models from the same second, neither can be meant as the earlier one. */
function shareRows({ entry: a }: Keyed, { entry: b }: Keyed): boolean {
  if (a.otherRows === b.otherRows) return true;
  return a.since !== b.since && (a.since > b.since ? a : b).otherRows === undefined;
}

/**
 * The standing of each Model, by its key. Those that have begun come first, and then the older ones. Each that is admitted has all its steps set aside.
 * @param entries of the ledger
 * @param models all that exist in the namespace
 */
export function standingsOf(
  entries: ReadonlyMap<string, Entry | undefined>,
  models: readonly PrivateModel[],
): ReadonlyMap<string, Standing> {
  const gone = [...entries].filter(([key]) => !models.some((model) => model.key === key));
  const damaged = gone.find(([, entry]) => entry === undefined)?.[0];
  const all: readonly Keyed[] = [...gone.flatMap(([key, entry]) => (entry ? { key, entry } : [])), ...models];
  const setAside = new Map<string, Entry>();
  const standings = new Map<string, Standing>();
  const inTurn = models.toSorted((a, b) => Math.sign(b.entry.steps) - Math.sign(a.entry.steps) || byAge(a, b));
  for (const model of inTurn) {
    const { key, entry, privacy } = model;
    const delta = Number(privacy.delta);
    const sharing = all.filter((other) => other.key !== key && shareRows(model, other));
    const others = sharing.map((other) => setAside.get(other.key) ?? other.entry).filter(({ steps }) => steps > 0);
    const whole = { ...entry, steps: privacy.steps };
    const totals = models.filter((one) => shareRows(model, one)).map((one) => Number(one.privacy.totalEpsilon ?? 0));
    const allowed = Math.max(Number(privacy.epsilon), ...totals);
    const needed = others.length === 0 ? 0 : composedEpsilon([...others, whole], delta);
    const refusal: Standing['refusal'] =
      damaged !== undefined
        ? { is: 'damaged', key: damaged }
        : needed > allowed
          ? { is: 'exceeded', needed, allowed, others: [...new Set(others.map((one) => one.model))] }
          : undefined;
    if (refusal === undefined) setAside.set(key, whole);
    const spent = composedEpsilon([entry, ...sharing.map((other) => other.entry)], delta);
    standings.set(key, { spent, ...(refusal && entry.steps < privacy.steps && { refusal }) });
  }
  return standings;
}
