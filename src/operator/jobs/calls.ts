import { type Address, type Call, type ChainJob, type ChainView, formatAmount } from '../../market/chain/index.ts';
import type { CharterJob } from '../../network/membership/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import type { Match } from './match.ts';
import { bondRefusal } from './max-bond.ts';

export interface JobCallsOptions {
  readonly view: ChainView;
  readonly matches: readonly Match[];
  /** Addresses of our stake keys. */
  readonly ourKeys: readonly Address[];
  /** The gas account, and the tokens that it has. */
  readonly account: { readonly address: Address; readonly tokens: bigint };
  /** `spec.chain.maxBond`. */
  readonly maxBond?: string | undefined;
  /** Whether the validator with this key trains the job in a way that is paid. A promise is made only then, so that no buyer can burn bonds. */
  readonly isWorking: (key: Address, job: ChainJob) => boolean;
}

/** `isWorking`, by what our validators report. */
export const reportedWork =
  (
    validators: readonly { readonly key: Address; readonly report: { readonly models: readonly ModelReport[] } }[],
    work: readonly CharterJob[],
  ): JobCallsOptions['isWorking'] =>
  (key, { id, terms }) => {
    const uid = work.find((job) => job.id === id)?.model;
    const model = validators.find((one) => one.key === key)?.report.models.find((one) => one.uid === uid);
    if (model === undefined || model.age === 0 || model.problem !== undefined) return false;
    return terms.pay === 'gain' || model.unaudited === undefined;
  };

export interface Bonding {
  readonly calls: readonly Call[];
  /** By job: why a key that works on it has no bond. */
  readonly problems: ReadonlyMap<number, string>;
}

/** Posts bonds for the jobs that our keys work on, as far as the gas account can. */
export function planBonds({ view, matches, ourKeys, account, maxBond, isWorking }: JobCallsOptions): Bonding {
  const calls: Call[] = [];
  const problems = new Map<number, string>();
  let { tokens } = account;
  for (const { job } of matches.filter(({ phase }) => phase === 'Training')) {
    const refusal = bondRefusal(job.bond, maxBond, view);
    for (const { key, deposit } of view.keys) {
      const isBonded = job.bonds.some((bond) => bond.key === key);
      if (!ourKeys.includes(key) || deposit?.state !== 'Active' || isBonded || !isWorking(key, job)) continue;
      if (refusal !== undefined) {
        problems.set(job.id, `It is trained without a bond. ${refusal}`);
      } else if (![deposit.operator, deposit.owner].includes(account.address)) {
        problems.set(job.id, `It is trained without a bond: ${account.address} is not the operator of deposit ${key}.`);
      } else if (tokens < job.bond) {
        const bond = formatAmount(job.bond, view.token.decimals);
        problems.set(
          job.id,
          `It is trained without a bond. Send ${bond} tokens for each validator to the gas account ${account.address}.`,
        );
      } else {
        tokens -= job.bond;
        calls.push({ do: 'take', job: job.id, key });
      }
    }
  }
  return { calls, problems };
}

/** Posts bonds, closes the jobs that we have a part in once they are over, and takes our bonds back. */
export function jobCalls(options: JobCallsOptions): Call[] {
  const { view, matches, ourKeys } = options;
  const ending = view.jobs.flatMap(({ id, isOver, closedAt, bonds, pays }): readonly Call[] => {
    const held = bonds.filter(({ key, state }) => state === 'Held' && ourKeys.includes(key));
    if (closedAt !== 0) return held.map(({ key }) => ({ do: 'returnBond', job: id, key }));
    // Closing the jobs of strangers would let anybody spend our gas.
    const hasModel = matches.some(({ job, model }) => job.id === id && model !== undefined);
    const isOurs = hasModel || held.length > 0 || pays.some(({ key }) => ourKeys.includes(key));
    return isOver && isOurs ? [{ do: 'close', job: id }] : [];
  });
  return [...planBonds(options).calls, ...ending];
}
