import { randomInt } from 'node:crypto';
import { failed } from '../../../client/errors.ts';
import { resultOf } from '../../../client/results/find-job.ts';
import {
  type Address,
  type Call,
  ChainError,
  type ChainView,
  type JobStorage,
  type OpenChallenge,
} from '../../../market/chain/index.ts';
import { timeText, tokens } from '../../chain/amounts.ts';
import { type ChainFlags, type ConnectedChain, withChain } from '../../chain/connect.ts';
import { neededJob } from '../../chain/job-summary.ts';
import { type Sending, transact } from '../../chain/transact.ts';
import { openWallet, type WalletFlags } from '../../chain/wallet.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';

/** Each piece can be asked for once. So many are tried to find one that is new. */
const MAX_DRAWS = 32;

/** Flags of `murmur job challenge`. */
export interface ChallengeFlags extends ChainFlags, Omit<WalletFlags, keyof ChainFlags> {
  readonly holder?: Address;
  readonly wait?: boolean;
}

type Outcome = Pick<OpenChallenge, 'key' | 'index' | 'deadline'> & { readonly state: 'Open' | 'Answered' | 'Missed' };

interface Standing {
  readonly view: ChainView;
  readonly storage: JobStorage;
  readonly pieces: number;
}

/**
 * Enforces the challenges of a job that were missed, whoever made them. If there are none, it challenges the holders for which the account
 * has no open challenge. It fails if one was missed.
 */
export async function jobChallenge(id: number, flags: ChallengeFlags, io: Io): Promise<void> {
  await withChain(flags, io, async (connected) => {
    let now = await standingOf(connected, id);
    const sending = { connected, wallet: await openWallet(flags, io), flags };
    const isChosen = ({ key }: { readonly key: Address }): boolean => key === (flags.holder ?? key);
    let asked: readonly Pick<Outcome, 'key' | 'index' | 'deadline'>[] = missedIn(now).filter(isChosen);
    if (asked.length === 0) {
      const own = now.storage.challenges.filter((one) => isChosen(one) && one.challenger === sending.wallet.address);
      const holders = now.storage.holdings
        .filter((one) => isChosen(one) && one.state === 'Open' && one.until > now.view.block.time)
        .map(({ key }) => key);
      if (holders.length + own.length === 0) {
        // Somebody else may have enforced the account's challenge.
        await collect(sending, io);
        throw nobodyHolds(id, now, flags.holder);
      }
      const keys = holders.filter((key) => !own.some((one) => one.key === key));
      const made = keys.length === 0 ? [] : await challenge(id, keys, now, sending, io);
      if (made.length + own.length === 0)
        throw failed('No holder can be challenged now.', 'Try again after one period.');
      now = await standingOf(connected, id);
      const deadline = now.view.block.time + now.view.periodSeconds;
      asked = [...own, ...made.map((one) => openIn(now, one) ?? { ...one, deadline })];
    }
    while (flags.wait === true && asked.some((one) => (openIn(now, one)?.deadline ?? 0) > now.view.block.time)) {
      await io.wait(Math.min(30_000, 50 * now.view.periodSeconds), io.signal);
      now = await standingOf(connected, id);
    }
    const missed = missedIn(now).filter(isChosen);
    if (missed.length > 0) await enforce(id, missed, sending, io);
    const outcomes = asked.map(({ key, index, deadline }) => ({
      key,
      index,
      deadline,
      state: stateOf({ key, index }, now),
    }));
    print(id, outcomes, flags, io);
    if (missed.length > 0 || outcomes.some(({ state }) => state === 'Missed'))
      throw failed(
        `A holder of job ${id} has missed a challenge. It has lost its bond, and its pay goes back to the buyer.`,
      );
  });
}

async function standingOf(connected: ConnectedChain, id: number): Promise<Standing> {
  // In this order, so that the time is not later than the challenges.
  const view = await connected.chain.view({ at: 'latest' });
  const job = await neededJob(connected.chain, id, { at: 'latest', allChallenges: true });
  if (job.storage === undefined)
    throw failed(`Nobody is paid to keep the result of job ${id}.`, `Its buyer can offer pay: murmur job keep ${id}`);
  return { view, storage: job.storage, pieces: resultOf(job, connected).pieces };
}

const missedIn = ({ view, storage }: Standing): readonly OpenChallenge[] =>
  storage.challenges.filter(({ deadline }) => deadline <= view.block.time);

const openIn = ({ storage }: Standing, { key, index }: Pick<Outcome, 'key' | 'index'>): OpenChallenge | undefined =>
  storage.challenges.find((one) => one.key === key && one.index === index);

function stateOf(asked: Pick<Outcome, 'key' | 'index'>, now: Standing): Outcome['state'] {
  const open = openIn(now, asked);
  if (open !== undefined) return open.deadline > now.view.block.time ? 'Open' : 'Missed';
  return now.storage.holdings.some(({ key, state }) => key === asked.key && state === 'Failed') ? 'Missed' : 'Answered';
}

function nobodyHolds(id: number, { view, storage }: Standing, holder: Address | undefined): Error {
  const { vacant, registerUntil } = storage;
  const canCome = vacant > 0 && (registerUntil === 0 || registerUntil > view.block.time);
  return failed(
    `${holder === undefined ? 'No validator holds' : `${holder} does not hold`} the result of job ${id}.`,
    canCome
      ? 'Validators take an offer after the job is closed, if its pay is high enough. Try again later.'
      : undefined,
  );
}

async function challenge(id: number, keys: readonly Address[], now: Standing, sending: Sending, io: Io) {
  const drawn = await Promise.all(keys.map((key) => newChallenge(id, key, now.pieces, sending)));
  const calls = drawn.filter((call) => call !== undefined);
  for (const key of keys.filter((_, at) => drawn[at] === undefined))
    io.err.write(`! ${key} is left out: it has had all challenges that a period allows.\n`);
  if (calls.length === 0) return calls;
  const fee = tokens(now.storage.challengeFee * BigInt(calls.length), now.view.token);
  const rows = [
    ...calls.map(({ key, index }) => ['holder', `${key}, piece ${index} of ${now.pieces}`] as const),
    ['fee', `${fee}, which a holder gets if it answers within one period`] as const,
  ];
  const warnings = ['Each answer makes 1 KiB of the weights public.'];
  await transact(
    sending,
    { title: `Challenge the holders of job ${id}`, contract: 'storage', rows, warnings, calls },
    io,
  );
  return calls;
}

/** Undefined if the holder has no free slot for this account. */
async function newChallenge(job: number, key: Address, pieces: number, { connected, wallet }: Sending) {
  const first = randomInt(pieces);
  for (let draw = 0; draw < Math.min(pieces, MAX_DRAWS); draw++) {
    const index = pieces > MAX_DRAWS ? randomInt(pieces) : (first + draw) % pieces;
    const call = { do: 'challenge', job, key, index } as const;
    try {
      await connected.chain.simulate(call, wallet.address);
      return call;
    } catch (error) {
      if (error instanceof ChainError && error.contractError === 'TooManyChallenges') return undefined;
      if (!(error instanceof ChainError && error.contractError === 'AlreadyChallenged')) throw error;
    }
  }
  throw failed(
    `No piece was found that ${key} has not been asked for. Each can be asked for only once, since answers are public.`,
    'Choose another holder with --holder.',
  );
}

async function enforce(id: number, missed: readonly OpenChallenge[], sending: Sending, io: Io) {
  const rows = missed.map(({ key, index }) => ['holder', `${key} has not sent piece ${index}`] as const);
  const calls = missed.map(({ key, index }): Call => ({ do: 'forfeit', job: id, key, index }));
  await transact(sending, { title: `Enforce missed challenges of job ${id}`, contract: 'storage', rows, calls }, io);
  await collect(sending, io);
}

async function collect(sending: Sending, io: Io): Promise<void> {
  const { connected, wallet } = sending;
  const { owed, token } = await connected.chain.view({ at: 'latest', accounts: [wallet.address] });
  const due = owed.find(({ contract, account }) => contract === 'storage' && account === wallet.address);
  if (due === undefined) return;
  const payOut = { do: 'payOut', contract: 'storage', account: wallet.address } as const;
  const gets = [['you get', tokens(due.amount, token)]] as const;
  await transact(sending, { title: 'Collect what you are owed', contract: 'storage', rows: gets, calls: [payOut] }, io);
}

function print(id: number, outcomes: readonly Outcome[], { output }: ChallengeFlags, io: Io): void {
  if (output === 'json') {
    const challenges = outcomes.map(({ key, index, deadline, state }) => ({
      holder: key,
      piece: index,
      deadline: timeText(deadline),
      state,
    }));
    printJson(io.out, 'StorageChallenges', { job: id, challenges });
    return;
  }
  for (const { key, index, deadline, state } of outcomes) {
    const says = {
      Open: `must send piece ${index} before ${timeText(deadline)}. Run this command again after that`,
      Answered: `has sent piece ${index}`,
      Missed: `has not sent piece ${index} in time`,
    };
    io.out.write(`${key} ${says[state]}.\n`);
  }
}
