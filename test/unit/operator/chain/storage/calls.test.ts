import { randomBytes } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import {
  type ChainJob,
  callId,
  type Holding,
  type JobStorage,
  keptSeconds,
  ZERO_HASH,
} from '../../../../../src/market/chain/index.ts';
import { PIECE_PROTOCOL, pieceProof, pieceRootOf } from '../../../../../src/network/chunks/index.ts';
import { StorageCalls, type StorageRound } from '../../../../../src/operator/chain/storage/calls.ts';
import { aJob, aKey, anAddress, aView, TOKEN } from '../../../market/chain/views.ts';

const [A, B, FOREIGN] = [anAddress(1), anAddress(2), anAddress(3)];
const BYTES = randomBytes(5000);
const result = { version: ZERO_HASH, height: 200, ...(await pieceRootOf([BYTES])) };
const { time } = aView().block;
const holding = (key: typeof A, more: Partial<Holding> = {}): Holding => ({
  ...{ key, payer: anAddress(0xa2), state: 'Open', until: time + 100, openChallenges: 0, bond: TOKEN },
  ...more,
});

interface Case extends Partial<StorageRound> {
  readonly offer?: Partial<JobStorage>;
  readonly job?: Partial<ChainJob>;
  /** What the validators `a` and `b` have. */
  readonly has?: Readonly<Record<string, Uint8Array>>;
  readonly tokens?: bigint;
}

/** The ids of the calls after all validators could be asked. */
async function callsOf({ offer, job, has = { a: BYTES, b: BYTES }, tokens = 9n * TOKEN, ...more }: Case) {
  const storage: JobStorage = {
    ...{ offeredAt: time, periods: 10, vacant: 2, pay: 10n * TOKEN, bond: TOKEN, challengeFee: 1n },
    ...{ registerUntil: time + 100, holdings: [], challenges: [], ...offer },
  };
  const calls = new StorageCalls(async ({ name }, _, request) =>
    PIECE_PROTOCOL.reply.encode(
      await pieceProof([has[name] ?? new Uint8Array()], PIECE_PROTOCOL.request.decode(request).index),
    ),
  );
  const round: StorageRound = {
    view: aView({
      keys: [A, B, FOREIGN].map((key) => aKey(key)),
      jobs: [aJob({ closedAt: time, result, storage, ...job })],
    }),
    ...{ minStoragePay: '1', ours: new Set([A, B]), account: anAddress(0xa2), now: 0 },
    chain: { balances: async () => ({ gas: 0n, token: tokens }) },
    validators: Object.entries({ a: A, b: B }).map(([name, key]) => ({ name, key, peerId: name, address: undefined })),
    ...{ signal: new AbortController().signal, log: pino({ level: 'silent' }), ...more },
  };
  for (let step = 0; step < 2; step++) await calls.calls(round).then(() => nextTurn());
  return (await calls.calls(round)).map(callId);
}

describe('an offer', () => {
  it.each<readonly [string, Case, readonly string[]]>([
    ['by all our keys that have the result', {}, [A, B]],
    ['by no more keys than it has places', { offer: { vacant: 1 } }, [A]],
    ['by no more keys than there are bonds for', { tokens: TOKEN }, [A]],
    ['with no tokens that are reserved for workers', { reserved: 8n * TOKEN }, [A]],
    ['by nobody if its bond is above ten units', { offer: { bond: 11n * TOKEN }, tokens: 99n * TOKEN }, []],
    [
      'with such a bond if maxBond allows it',
      { offer: { bond: 11n * TOKEN }, tokens: 11n * TOKEN, maxBond: '11' },
      [A],
    ],
    ['by a key only once', { offer: { holdings: [holding(A)] } }, [B]],
    ['by no key whose validator lacks the result', { has: { b: BYTES } }, [B]],
    ['by no key whose validator has other bytes', { has: { a: randomBytes(5000), b: BYTES } }, [B]],
    ['by nobody without a policy', { minStoragePay: undefined }, []],
    ['by nobody if its pay for a period is too low', { offer: { periods: 11 } }, []],
    ['by nobody before the job is closed', { job: { closedAt: 0 }, offer: { registerUntil: 0 } }, []],
    ['by nobody when the result is about to be deleted', { job: { closedAt: time + 1 - keptSeconds(aView()) } }, []],
    ['by no key that the gas account cannot act for', { account: anAddress(9) }, []],
  ])('is taken %s', async (_, given, keys) => {
    expect(await callsOf(given)).toEqual(keys.map((key) => `hold/1/${key}`));
  });
});

describe('a holding', () => {
  const challenge = (key: typeof A, index: number, deadline = time + 1) => ({
    key,
    index,
    deadline,
    challenger: FOREIGN,
    fee: 1n,
  });

  it('has its challenges answered by any of our validators, also without a policy', async () => {
    const challenges = [challenge(A, 4), challenge(A, 1, time), challenge(FOREIGN, 2)];
    const given = { offer: { challenges }, has: { b: BYTES }, minStoragePay: undefined };
    expect(await callsOf(given)).toEqual([`answer/1/${A}/4`]);
  });

  it('is finished after its last period and its last challenge', async () => {
    const ended = { until: time };
    const holdings = [holding(A, ended), holding(B, { ...ended, openChallenges: 1 }), holding(FOREIGN, ended)];
    expect(await callsOf({ offer: { vacant: 0, holdings } })).toEqual([`finish/1/${A}`]);
  });
});
