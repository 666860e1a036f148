import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Clock } from '../../../src/lib/base/index.ts';
import {
  ChainError,
  type DepositState,
  type WorkersView,
  ZERO_ADDRESS,
  ZERO_HASH,
} from '../../../src/market/chain/index.ts';
import { RequestError } from '../../../src/network/overlay/index.ts';
import { Employment, type EmploymentOptions } from '../../../src/worker/employment.ts';
import { EMPTY_LEDGER, earnedOf, withPaid, withWork, writeOff } from '../../../src/worker/ledger.ts';
import { Retries } from '../../../src/worker/retries.ts';
import { parseWorkFile, type WorkFile, workFileText } from '../../../src/worker/work-file.ts';
import { invitationOf } from './fixtures.ts';

const { identity, ...place } = await invitationOf();
const [any, model, price] = [ZERO_ADDRESS, ZERO_HASH, 100n];
const contracts = { stakes: any, jobs: any, storage: any, governance: any };
const file: WorkFile = { chainId: 1, contracts, contract: any, model, price, owner: any, identity };

type Shown = Partial<{ paid: number; price: bigint; state: DepositState; minute: number; periodSeconds: number }>;

function viewOf({
  minute = 0,
  paid = 0,
  state = 'Active',
  price: offered = price,
  periodSeconds = 3600,
}: Shown): WorkersView {
  const deposit = {
    key: any,
    peerId: '',
    isProven: true,
    owner: any,
    model,
    amount: 10_000n,
    enlistedAt: 0,
    freeAt: 0,
  };
  return {
    ...{ contract: any, owed: 0n, genesis: 0, periodSeconds, period: Math.floor((60 * minute) / periodSeconds) },
    block: { number: minute, time: 60 * minute, hash: model },
    token: { address: any, symbol: 'T', decimals: 0 },
    offers: [{ model, place, price: offered, budget: 0n, employer: any, key: any, enlisted: 1 }],
    deposits: [{ ...deposit, state, paid: BigInt(paid) }],
  };
}

/** Five periods of an hour, in which the worker earns 100 each minute. Returns when and why it has stopped. */
async function play(
  chainAt: (minute: number) => Shown | Error,
  change: Partial<EmploymentOptions> = {},
  worksUntil = 300,
) {
  let minute = 0;
  const stop = new AbortController();
  const clock: Clock = {
    now: () => 60_000 * minute,
    monotonic: () => 60_000 * minute,
    after(_ms, wake) {
      queueMicrotask(() => {
        if (minute < worksUntil) employment.earn(1000);
        if (++minute === 300) stop.abort();
        wake();
      });
      return () => {};
    },
  };
  const workers = async (): Promise<WorkersView> => {
    const shown = chainAt(minute);
    if (shown instanceof Error) throw shown;
    return viewOf({ minute, ...shown });
  };
  const usual = { file, clock, minPrice: price, writeOff: false, store: { ledger: undefined }, note() {} };
  const employment: Employment = new Employment({ ...usual, chain: { workers }, ...change }, viewOf({}));
  const working = employment.begin(stop.signal).then(() => employment.watch(stop.signal));
  return working.then(
    () => 'works',
    (error: Error) => `${minute}: ${error.message}`,
  );
}

/** Ten minutes after each period. */
const wages = (minute: number, each = 6000): number => each * Math.max(0, Math.floor((minute - 10) / 60));
const down = new ChainError('Unreachable', 'down');

describe('an enlisted worker', () => {
  it.each<[string, (minute: number) => Shown | Error]>([
    ['is paid', (minute) => ({ paid: wages(minute) })],
    ['gets a little less in every period', (minute) => ({ paid: wages(minute, 5500) })],
    ['has an endpoint that lags', (minute) => ({ minute: Math.max(0, minute - 45), paid: wages(minute - 45) })],
    ['has an endpoint that goes back', (minute) => (minute % 2 ? { minute: 0 } : { paid: wages(minute) })],
    ['loses its endpoint for a while', (minute) => (minute > 50 && minute < 100 ? down : { paid: wages(minute) })],
  ])('goes on if it %s', async (_, chainAt) => expect(await play(chainAt)).toBe('works'));

  it.each<[string, (minute: number) => Shown | Error, string]>([
    ['no pay', () => ({}), '90: Pay of 5800 T is overdue'],
    ['half the pay', (minute) => ({ paid: wages(minute, 3000) }), '90: Pay of 2800 T'],
    ['pay that ends', (minute) => ({ paid: wages(Math.min(minute, 130)) }), '210: Pay of'],
    ['only pay for work on another computer', () => ({ paid: 1e6 }), '90: Pay of 5800 T'],
    ['a lower price', (minute) => (minute < 5 ? {} : { price: 99n }), '5: The price is now 99 T'],
    ['a price that its deposit does not cover', () => ({ price: 101n }), '0: The price has risen'],
    ['a closed offer', () => ({ price: 0n }), '0: The offer of work is closed'],
    ['a verdict', (minute) => (minute < 5 ? {} : { state: 'Slashed' }), '5: The validators have convicted'],
    ['an endpoint that stands still', () => ({ minute: 0 }), '62: The endpoint has given no new'],
    ['an endpoint that is gone', (minute) => (minute > 0 ? down : {}), '62: The endpoint has given no new'],
  ])('stops with %s', async (_, chainAt, end) => expect(await play(chainAt)).toMatch(new RegExp(`^${end}`)));

  it.each<[string, (minutes: number) => number, string]>([
    ['a little less for each', (minutes) => 92 * minutes, 'works'],
    ['half for every tenth', (minutes) => 100 * minutes - 50 * Math.floor(minutes / 10), 'works'],
    ['half for the last', (minutes) => Math.min(100 * minutes, 19_950), 'works'],
    ['nothing', () => 0, '13: Pay of 100 T'],
    ['nothing after the hundredth', (minutes) => 100 * Math.min(minutes, 100), '114: Pay of 100 T'],
    ['a fifth less for each', (minutes) => 80 * minutes, '1\\d\\d: Pay of'],
  ])('works for 200 periods of a minute, and gets %s', async (_, payOf, end) => {
    const chainAt = (minute: number): Shown => ({ periodSeconds: 60, paid: payOf(Math.min(minute, 200)) });
    expect(await play(chainAt, {}, 200)).toMatch(new RegExp(`^${end}`));
  });

  it('outlasts any outage in which it does not work', async () => {
    expect(await play((minute) => (minute > 0 ? down : {}), {}, 0)).toBe('works');
  });

  it.each(['not-invited', 'expired'])('waits for as long as its host says %s', (code) => {
    const [retries, error] = [new Retries(true), new RequestError('refused', { peer: '', protocol: '', code }, 'No.')];
    for (const now of [0, 1e9]) expect(retries.after(error, 'a', now).message).toMatch(/Trying again\.$/);
  });

  it('counts its earnings once, whenever they are paid or written off', () => {
    fc.assert(
      fc.property(fc.array(fc.tuple(fc.bigInt(0n, 99n), fc.bigInt(0n, 4n), fc.boolean())), (periods) => {
        let [ledger, earned] = [EMPTY_LEDGER, 0n];
        for (const [period, [amount, quarters, forgives]] of periods.entries()) {
          earned += amount;
          ledger = withPaid(withWork(ledger, period, amount), ledger.paid + ((earned - ledger.paid) * quarters) / 4n);
          ledger = writeOff(ledger, period, forgives ? 'all' : 'small', 3);
        }
        return earnedOf(ledger) === earned;
      }),
    );
  });
});

it.each([
  [{ identity: 'AAAA' }, '"identity" is not valid'],
  [{ price: '-1' }, '"price" is not valid'],
  [{ contracts: {} }, '"contracts" is not valid'],
  [{ apiVersion: 'v2' }, 'another release'],
])('refuses a work file with %j', (change, message) => {
  expect(() => parseWorkFile(JSON.stringify({ ...JSON.parse(workFileText(file)), ...change }))).toThrow(message);
});
