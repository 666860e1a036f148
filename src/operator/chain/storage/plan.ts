import {
  type Address,
  type Call,
  type ChainJob,
  type ChainView,
  type JobResult,
  type JobStorage,
  keptSeconds,
} from '../../../market/chain/index.ts';
import { bondRefusal } from '../../jobs/max-bond.ts';
import { priceOf } from '../../jobs/policy.ts';

/** A holding must show in a finalized block before the job would leave the charter, and its result the validators. */
const MARGIN_PERIODS = 2;

/** What the calls for storage depend on. */
export interface StorageWorld {
  readonly view: ChainView;
  /** For one period, in whole tokens. Undefined: no offer is taken. */
  readonly minStoragePay: string | undefined;
  /** `spec.chain.maxBond`. */
  readonly maxBond?: string | undefined;
  /** Our keys that have a deposit. */
  readonly ours: ReadonlySet<Address>;
  /** The gas account. */
  readonly account: Address;
}

/** An offer that some of our keys may take, if their validators have the result. */
export interface Vacancy {
  readonly job: number;
  readonly result: JobResult;
  readonly places: number;
  readonly bond: bigint;
  readonly keys: readonly Address[];
}

/** A challenge of one of our keys that can still be answered. */
export interface Question {
  readonly job: number;
  readonly result: JobResult;
  readonly key: Address;
  readonly index: number;
  readonly deadline: number;
}

export interface StoragePlan {
  readonly vacancies: readonly Vacancy[];
  /** The most urgent first. */
  readonly questions: readonly Question[];
  /** For holdings that have ended. */
  readonly finishes: readonly Call[];
}

type Offered = ChainJob & { readonly result: JobResult; readonly storage: JobStorage };

/** Holdings are served to their end, whatever the policy says by then. */
export function planStorage(world: StorageWorld): StoragePlan {
  const { view, ours } = world;
  const { time } = view.block;
  const jobs = view.jobs.filter((job): job is Offered => job.result !== undefined && job.storage !== undefined);
  const questions = jobs.flatMap(({ id, result, storage }) =>
    storage.challenges
      .filter(({ key, deadline }) => ours.has(key) && time < deadline)
      .map(({ key, index, deadline }) => ({ job: id, result, key, index, deadline })),
  );
  return {
    vacancies: jobs.flatMap((job) => vacancyOf(job, world) ?? []),
    questions: questions.sort((a, b) => a.deadline - b.deadline),
    finishes: jobs.flatMap(({ id, storage }) =>
      storage.holdings
        .filter((one) => ours.has(one.key) && one.state === 'Open' && one.until <= time && one.openChallenges === 0)
        .map(({ key }): Call => ({ do: 'finish', job: id, key })),
    ),
  };
}

function vacancyOf({ id, result, storage, closedAt }: Offered, world: StorageWorld): Vacancy | undefined {
  const { view, minStoragePay, ours, account } = world;
  const { vacant, pay, periods, registerUntil, holdings, bond } = storage;
  const keptUntil = closedAt + keptSeconds(view) - MARGIN_PERIODS * view.periodSeconds;
  if (minStoragePay === undefined || vacant === 0 || result.pieces === 0) return undefined;
  if (view.block.time >= Math.min(registerUntil, keptUntil)) return undefined;
  if (pay < priceOf(minStoragePay, view.token) * BigInt(periods)) return undefined;
  if (bondRefusal(bond, world.maxBond, view) !== undefined) return undefined;
  const keys = view.keys
    .filter(({ key, deposit }) => ours.has(key) && deposit?.state === 'Active')
    .filter(({ deposit }) => deposit?.operator === account || deposit?.owner === account)
    .map(({ key }) => key)
    .filter((key) => !holdings.some((holding) => holding.key === key));
  return keys.length === 0 ? undefined : { job: id, result, places: vacant, bond, keys };
}

/**
 * Takes as many places as there are keys with the result, and tokens for their bonds.
 * @param tokens the balance of the gas account
 */
export function holdCalls(
  vacancies: readonly Vacancy[],
  hasResult: (job: number, key: Address) => boolean,
  tokens: bigint,
): Call[] {
  const calls: Call[] = [];
  let left = tokens;
  for (const { job, places, bond, keys } of vacancies) {
    for (const key of keys.filter((one) => hasResult(job, one)).slice(0, places)) {
      if (left < bond) break;
      left -= bond;
      calls.push({ do: 'hold', job, key });
    }
  }
  return calls;
}
