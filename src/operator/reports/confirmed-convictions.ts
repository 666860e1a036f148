import type { ValidatorNodeStatus } from '../../api/index.ts';
import type { Charter, Member } from '../../network/membership/index.ts';
import type { ConvictionReport } from '../../network/overlay/index.ts';
import { weightOf } from '../../network/trust/index.ts';
import { modelNameOf } from './proven-evidence.ts';

/** A false claim or a forged answer, as the status of a ValidatorNode shows it. */
export type Conviction = NonNullable<ValidatorNodeStatus['conviction']>;

/** By peer id, with their stakes as weights. */
type Validators = ReadonlyMap<string, Member>;

/**
 * The convictions that validators report. The operator cannot repeat updates or answers. It believes validators with more than a third of the
 * stake, since at least one of them is honest as long as votes are safe.
 */
export class ConfirmedConvictions {
  /** By the accused stake key, then by the peer id of the reporter. They are kept, since a report has room only for a few. */
  readonly #reported = new Map<string, Map<string, ConvictionReport>>();
  /** By stake key. */
  readonly #confirmed = new Map<string, Conviction>();

  /**
   * Takes the convictions in a report.
   * @param isConvicted whether there is evidence against a validator. Its word does not count, but its stake is part of the whole
   * @returns the stake keys that were not convicted before
   */
  add(
    reporter: string,
    reported: readonly ConvictionReport[],
    { charter, validators }: { readonly charter: Charter; readonly validators: Validators },
    isConvicted: (peerId: string) => boolean,
  ): readonly string[] {
    return reported.flatMap((conviction) => {
      const { stakeKey, peerId } = conviction;
      // The identity may have been rotated since, but a seat of another owner must not stand for one of our validators.
      const isForeign = !validators.has(peerId) && charter.members.some((member) => member.peerId === peerId);
      const all = [...validators.values()];
      if (isForeign || this.#confirmed.has(stakeKey) || !all.some((one) => one.stakeKey === stakeKey)) return [];
      const said = this.#reported.get(stakeKey) ?? new Map<string, ConvictionReport>();
      this.#reported.set(stakeKey, said.set(reporter, conviction));
      const witnesses = all.filter((one) => said.has(one.peerId) && !isConvicted(one.peerId));
      if (weightOf(witnesses) * 3n <= weightOf(all)) return [];
      // A liar may have named anything, so the accusation with most stake behind it is shown.
      const { id, reason, model } = mostBacked(witnesses, said) ?? conviction;
      this.#confirmed.set(stakeKey, { reason, id, publicKey: stakeKey, model: modelNameOf(model, charter) });
      this.#reported.delete(stakeKey);
      return [stakeKey];
    });
  }

  /** Forgets keys and reporters that have left. */
  adopt(validators: Validators): void {
    const keys = new Set([...validators.values()].map(({ stakeKey }) => stakeKey));
    for (const byKey of [this.#reported, this.#confirmed])
      for (const key of byKey.keys()) if (!keys.has(key)) byKey.delete(key);
    for (const said of this.#reported.values())
      for (const reporter of said.keys()) if (!validators.has(reporter)) said.delete(reporter);
  }

  against(publicKey: string): Conviction | undefined {
    return this.#confirmed.get(publicKey);
  }
}

function mostBacked(
  witnesses: readonly Member[],
  said: ReadonlyMap<string, ConvictionReport>,
): ConvictionReport | undefined {
  const groups = Map.groupBy(witnesses, ({ peerId }) => {
    const { id, reason, model } = said.get(peerId) ?? {};
    return `${id} ${reason} ${model}`;
  });
  const [largest] = [...groups.values()].sort((a, b) => Number(weightOf(b) - weightOf(a)));
  return said.get(largest?.[0]?.peerId ?? '');
}
