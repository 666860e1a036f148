/** A real employer and real payrolls. The contract is a list that follows their calls. */

import fc from 'fast-check';
import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import { Model } from '../../../../src/api/index.ts';
import { systemClock } from '../../../../src/lib/base/index.ts';
import {
  type Address,
  type Call,
  ChainError,
  type WorkerDeposit,
  type WorkersView,
  type WorkOffer,
} from '../../../../src/market/chain/index.ts';
import { modelProblems } from '../../../../src/network/joint/models.ts';
import type { CharterModel } from '../../../../src/network/membership/index.ts';
import { effectiveSpec } from '../../../../src/operator/objects/effective-spec.ts';
import { workersPart } from '../../../../src/operator/workers/charter.ts';
import type { Entry } from '../../../../src/operator/workers/entries.ts';
import { Employer, type HiringRound } from '../../../../src/operator/workers/hiring/employer.ts';
import { hiringProblem, payStatus } from '../../../../src/operator/workers/hiring/status.ts';
import type { WorkersWorld } from '../../../../src/operator/workers/world.ts';
import { Payroll } from '../../../../src/validator/workers/payroll.ts';

const at = (index: number): Address => `0x${String(index).padStart(40, '0')}`;
const [CONTRACT, GAS, ANN] = [at(9001), at(9002), at(0)];
const SPEC = { contract: CONTRACT, price: '1000', budget: '100' };
const log = pino({ level: 'silent' });
const model = Model.parse({
  ...{ apiVersion: 'murmuration.dev/v1alpha1', kind: 'Model', metadata: { name: 'digits', uid: '0xa' } },
  spec: { data: { source: { builtin: 'digits' } }, learning: { workers: { admit: 'Enlisted' } } },
});
const deposit = (index: number, change: Partial<WorkerDeposit> = {}): WorkerDeposit => ({
  ...{ key: at(index), peerId: `peer${index}`, isProven: true, owner: at(1), model: '0xa', state: 'Active' },
  ...{ amount: 100_000n, paid: 0n, enlistedAt: index, freeAt: 0, ...change },
});

class Market {
  period = 0;
  account = GAS;
  tokens = 10_000n;
  finished: string[] = [];
  present = [ANN];
  deposits = [deposit(0)];
  offers: WorkOffer[] = [];
  record: string | undefined;
  fault: 'save' | 'answer' | 'send' | 'read' | undefined;
  /** The host of each Model. */
  hosts: Record<string, number> = { '0xa': 0 };
  given: Partial<HiringRound> = {};
  readonly payrolls = [0, 1].map(() => new Payroll(async () => undefined, systemClock));
  employer = this.restart();

  restart(): Employer {
    const save = async (text: string) => {
      this.#fail('save');
      this.record = text;
    };
    this.employer = new Employer({ load: async () => this.record, save });
    return this.employer;
  }

  get paid(): bigint {
    return this.deposits[0]!.paid;
  }

  /** @returns what the host lets the worker earn */
  work(wanted: bigint, uid = '0xa'): bigint {
    const payroll = this.payrolls[this.hosts[uid]!]!;
    const { left = 0n } = payroll.termsOf(uid, ANN) ?? {};
    const amount = left < 0n ? 0n : wanted < left ? wanted : left;
    payroll.reserve(ANN, amount)(true);
    return amount;
  }

  async step(periods = 0): Promise<string[]> {
    this.period += periods;
    const { period, offers, deposits, tokens } = this;
    const view = { period, offers, deposits, genesis: 0, periodSeconds: 10, token: { decimals: 0 } };
    const calls = await this.employer.calls({
      ...{
        network: 'ns/net',
        spec: SPEC,
        existing: Object.keys(this.hosts) as Address[],
        invited: 0,
        revoked: [],
        log,
        signal: new AbortController().signal,
      },
      whyDropped: () => undefined,
      employer: { address: this.account, keys: [at(9003)] },
      chain: {
        workers: async (contract) => this.#fail('read') ?? ({ ...view, contract } as unknown as WorkersView),
        balances: async () => ({ gas: 1n, token: tokens }),
      },
      models: Object.entries(this.hosts).map(([uid, host]) => ({
        ...{ digest: uid as Address, host: `${host}`, isFinished: this.finished.includes(uid) },
        place: { network: 'ns/net', model: 'digits', modelUid: uid, addresses: ['here'], hosts: ['host'] },
      })),
      validators: this.payrolls.map((payroll, index) => ({
        name: `${index}`,
        ask: (request) =>
          payroll.answer(request).then((reply) => this.#fail('answer') ?? { ...reply, present: this.present }),
      })),
      ...this.given,
    });
    if (this.fault !== 'send') for (const call of calls) this.#mine(call);
    return calls.map((call) => call.do);
  }

  chartered(entries: readonly Entry[] = [], recorded: readonly CharterModel[] = []): CharterModel {
    const models = Object.keys(this.hosts).map((uid) => ({
      uid,
      name: 'digits',
      generation: 1,
      probeSeed: 0,
      spec: effectiveSpec(model),
    }));
    const part = workersPart(entries, () => '0', 0, this.employer.state);
    return part.content!({ models, members: [], placements: [] }, { recorded, newest: [] }).models[0]!;
  }

  get pay() {
    return payStatus({ model, hired: this.employer.state } as WorkersWorld);
  }

  get problem() {
    return hiringProblem({ model, hired: this.employer.state } as WorkersWorld, ['here']);
  }

  #fail(where: Market['fault']): undefined {
    if (this.fault === where) throw new ChainError('Unreachable', 'it is down');
  }

  #mine(call: Call): void {
    const set = (key: Address, change: Partial<WorkerDeposit>) => {
      this.deposits = this.deposits.map((one) => (one.key === key ? { ...one, ...change } : one));
    };
    if (call.do === 'offerWork') {
      const offer = { ...call, model: call.place.modelUid as Address, employer: this.account, enlisted: 0 };
      this.offers = [...this.offers.filter((one) => one.model !== offer.model), offer];
    }
    if (call.do === 'closeOffer')
      this.offers = this.offers.map((one) => (one.model === call.model ? { ...one, price: 0n } : one));
    if (this.offers.some(({ employer }) => employer !== this.account)) return;
    if (call.do === 'releaseWorker') set(call.key, { state: 'Leaving' });
    if (call.do !== 'payWorker') return;
    this.tokens -= call.total - this.paid;
    set(call.key, { paid: call.total });
  }
}

async function open(change: Partial<Market> = {}): Promise<Market> {
  const market = Object.assign(new Market(), change);
  await market.step();
  await market.step();
  return market;
}

describe('the pay of enlisted workers', () => {
  it('is sent once, after its period, and within the budget', async () => {
    const market = await open();
    expect(market.work(500n)).toBe(100n);
    expect([await market.step(), market.work(1n)]).toEqual([[], 0n]);
    expect([await market.step(1), await market.step(), market.paid]).toEqual([['payWorker'], [], 100n]);
    expect(market.work(500n)).toBe(100n);
  });

  it.each([
    ['is exact through restarts and moves of the host', ['move'], true],
    ['is exact through lost writes, answers and transactions', ['save', 'answer'], true],
    ['is never too much when all of that coincides', ['move', 'save', 'answer'], false],
  ])('%s', (_, faults, isExact) => {
    const events = fc.constantFrom('work', 'period', 'restart', 'send', 'read', ...faults);
    const property = fc.asyncProperty(fc.array(events, { size: 'medium', maxLength: 30 }), async (schedule) => {
      const market = await open();
      let earned = 0n;
      for (const event of schedule) {
        earned += market.work(17n);
        market.fault = (['save', 'answer', 'send', 'read'] as const).find((one) => one === event);
        if (event === 'restart') market.restart();
        if (event === 'move') market.hosts['0xa']! ^= 1;
        await market.step(Number(event === 'period'));
        expect(market.paid).toBeLessThanOrEqual(100 * market.period);
      }
      market.fault = undefined;
      for (let rest = 0; rest < 12; rest++) await market.step(1);
      expect(market.paid).toBeLessThanOrEqual(earned);
      if (isExact) expect(market.paid).toBe(earned);
    });
    return fc.assert(property, { numRuns: 500, seed: 1 });
  });

  it('is promised by two hosts together only as far as the gas account has tokens', async () => {
    const market = await open({ tokens: 60n, hosts: { '0xa': 0, '0xb': 1 } });
    for (let round = 0; round < 6; round++) {
      for (const uid of ['0xa', '0xb']) market.work(500n, uid);
      await market.step(1);
    }
    expect([market.paid, market.problem?.reason]).toEqual([60n, 'CannotPay']);
  });

  it('goes on from the totals of host and chain after the ledger is lost', async () => {
    const market = await open();
    for (const periods of [1, 0, 1, 0, 1, 0]) await market.step(market.work(100n) ? periods : 0);
    const before = market.paid;
    market.record = undefined;
    market.restart();
    await market.step();
    await market.step();
    market.work(5n);
    await market.step(1);
    expect([before, market.paid]).toEqual([300n, 305n]);
  });

  it('never builds on a total that only the endpoint claims', async () => {
    const market = await open();
    market.work(5n);
    market.deposits = [deposit(0, { paid: 9000n })];
    await market.step();
    market.deposits = [deposit(0)];
    await market.step();
    await market.step(1);
    expect(market.paid).toBe(5n);
  });

  it('stays within the budget if a host lies', async () => {
    const market = await open();
    market.payrolls[0]!.reserve(ANN, 9000n)(true);
    await market.step(1);
    expect(market.paid).toBe(100n);
  });

  it.each<[string, Partial<HiringRound>, bigint]>([
    ['lost by a dropped worker', { whyDropped: () => 'it was lazy' }, 0n],
    ['kept by a revoked worker', { revoked: [ANN] }, 30n],
    ['kept when the terms are removed', { spec: undefined }, 30n],
    ['kept when the Model is deleted', { models: [], existing: [] }, 30n],
  ])('for the present period is %s', async (_, given, paid) => {
    const market = await open();
    market.work(20n);
    await market.step();
    market.work(10n);
    market.given = given;
    await market.step();
    market.restart();
    await market.step(1);
    expect([market.paid, market.chartered().workers]).toEqual([paid, undefined]);
    expect(market.deposits[0]!.state === 'Leaving' || market.offers[0]!.price === 0n).toBe(true);
  });

  it.each<[string, Partial<HiringRound>]>([
    ['the budget is 0', { spec: { ...SPEC, budget: '0' } }],
    ['the terms are removed', { spec: undefined }],
    ['the Model is deleted', { models: [], existing: [] }],
  ])('comes from a new gas account after %s', async (_, given) => {
    const market = await open();
    market.work(30n);
    market.given = given;
    expect(await market.step()).toEqual(['closeOffer']);
    market.account = at(9004);
    expect([await market.step(1), await market.step(), await market.step()]).toEqual([
      ['offerWork'],
      ['closeOffer', 'payWorker'],
      [],
    ]);
    expect([market.paid, market.offers[0]!.price]).toEqual([30n, 0n]);
  });

  describe.each<[string, Partial<HiringRound>, boolean]>([
    ['the budget is 0', { spec: { ...SPEC, budget: '0' } }, true],
    ['the terms are removed', { spec: undefined }, false],
  ])('after %s', (_, given, isOwing) => {
    it('includes a task whose checks end in a later period', async () => {
      const market = await open();
      market.work(20n);
      const release = market.payrolls[0]!.reserve(ANN, 10n);
      market.given = given;
      for (const periods of [0, 1, 1]) await market.step(periods);
      expect([market.paid, market.employer.reserved, market.work(1n)]).toEqual([20n, 10n, 0n]);
      release(true);
      market.restart();
      for (const periods of [0, 1, 0]) await market.step(periods);
      expect([market.paid, market.employer.reserved, market.employer.isOwing]).toEqual([30n, 0n, isOwing]);
    });

    it('is pending in the status while its task is checked, and unknown while the host is silent', async () => {
      const market = await open();
      expect(market.pay).toMatchObject({ owed: '0', pending: '0' });
      const release = market.payrolls[0]!.reserve(ANN, 10n);
      market.given = given;
      for (const periods of [0, 1, 1]) await market.step(periods);
      expect(market.pay).toMatchObject({ owed: '0', pending: '10' });
      release(true);
      await market.step();
      expect(market.pay).toMatchObject({ owed: '10', pending: '0' });
      market.restart();
      market.fault = 'answer';
      await market.step();
      expect(market.pay).toEqual({ budget: '0', spent: '10', owed: '10' });
    });

    it('waits for a new budget where it exceeds the rest of the last one', async () => {
      const market = await open();
      market.work(95n);
      const release = market.payrolls[0]!.reserve(ANN, 10n);
      market.given = given;
      await market.step(1);
      release(true);
      for (let period = 0; period < 3; period++) await market.step(1);
      expect([market.paid, market.employer.isOwing]).toEqual([100n, true]);
      market.given = {};
      await market.step(1);
      expect(market.paid).toBe(105n);
    });

    it('stays within the last budget if a host lies', async () => {
      const market = await open();
      market.work(20n);
      const release = market.payrolls[0]!.reserve(ANN, 9000n);
      market.given = given;
      await market.step(1);
      release(true);
      for (let period = 0; period < 5; period++) await market.step(1);
      expect(market.paid).toBe(100n);
    });
  });

  it('is no longer offered by an earlier gas account when training ends', async () => {
    const market = Object.assign(await open(), { account: at(9004), finished: ['0xa'] });
    expect([await market.step(), await market.step()]).toEqual([['closeOffer'], []]);
  });

  it('is reserved from its promise to its payment, also after a restart without the contract', async () => {
    const market = await open();
    const reservedAfter = (periods = 0) => market.step(periods).then(() => market.employer.reserved);
    market.work(30n);
    expect(await reservedAfter()).toBe(100n);
    market.restart();
    market.fault = 'read';
    expect(await reservedAfter()).toBe(130n);
    Object.assign(market, { fault: undefined, finished: ['0xa'] });
    await market.step();
    expect([await reservedAfter(), await reservedAfter(1), await reservedAfter()]).toEqual([30n, 30n, 0n]);
  });

  it('is not lowered before the chain shows the new price', async () => {
    const market = await open({ given: { spec: { ...SPEC, price: '2000' } } });
    market.given = {};
    expect([await market.step(), market.work(1n), market.problem?.reason]).toEqual([['offerWork'], 0n, 'OfferPending']);
    expect([await market.step(), market.work(1n), market.problem]).toEqual([[], 1n, undefined]);
  });

  it.each([
    ['1000.5', 'decimal places'],
    ['999', 'smallest unit'],
  ])('is not offered at a price of %s', async (price, says) => {
    const market = await open({ given: { spec: { ...SPEC, price } } });
    expect([market.offers, market.problem?.message]).toEqual([[], expect.stringContaining(says)]);
  });
});

describe('the admission of enlisted workers', () => {
  const peersOf = ({ workers }: CharterModel) => workers?.map(({ peerId }) => peerId);
  const many = Array.from({ length: 256 }, (_, index) => deposit(index));

  it('takes one active, proven and sufficient deposit of each peer', async () => {
    const changes = [{}, { isProven: false }, { amount: 99_999n }, { peerId: 'peer0' }, { state: 'Leaving' }] as const;
    const market = await open({ deposits: changes.map((change, index) => deposit(index, change)) });
    expect(market.chartered().workers).toMatchObject([{ peerId: 'peer0', notAfter: 40, deposit: { key: ANN } }]);
    expect(market.deposits[1]!.state).toBe('Leaving');
  });

  it('is refused in an agreement', () => {
    expect(modelProblems(model.spec).join()).toContain('cannot be Enlisted in a joint network');
  });

  it('fills 256 entries with the invited, and then the oldest', async () => {
    const invited = { peerId: 'guest', modelUid: '0xa', notAfter: '2030-01-01T00:00:00Z' } as Entry;
    const peers = peersOf((await open({ deposits: many })).chartered([invited]))!;
    expect([peers.length, peers[0], peers.at(-1)]).toEqual([256, 'guest', 'peer254']);
  });

  it('frees one place of an absent worker when the list is full', async () => {
    const market = await open({ deposits: many });
    for (let period = 0; period < 4; period++) await market.step(1);
    expect(market.deposits.filter(({ state }) => state === 'Leaving')).toMatchObject([{ peerId: 'peer1' }]);
  });

  const others = (length: number) => Array.from({ length }, (_, index) => deposit(index, { model: '0xb' }));
  const hosts = { '0xa': 0, '0xb': 1 };

  it('gives no entries to a Model that is finished', async () => {
    const market = await open({ hosts, finished: ['0xb'], deposits: [...others(256), deposit(2000)] });
    expect(peersOf(market.chartered())).toEqual(['peer2000']);
  });

  it('frees the ledger when the deposits of finished Models fill it', async () => {
    const market = await open({ hosts, finished: ['0xb'], deposits: [...others(1024), deposit(2000)] });
    for (const periods of [3, 0, 0]) await market.step(periods);
    expect(peersOf(market.chartered())).toEqual(['peer2000']);
  });

  it('displaces an absent worker of any Model when the network is full, and none that waits', async () => {
    const deposits = [...others(2), deposit(2), deposit(3)];
    const market = await open({ hosts, deposits, present: [ANN, at(1)], given: { invited: 254 } });
    const leavingAfter = async (periods: number) => {
      for (let period = 0; period < periods; period++) await market.step(1);
      await market.step();
      return market.deposits.flatMap(({ state, peerId }) => (state === 'Leaving' ? peerId : []));
    };
    expect(await leavingAfter(4)).toEqual([]);
    market.present = [ANN];
    expect(await leavingAfter(3)).toEqual(['peer1']);
  });

  it('keeps the last entries while the contract cannot be read after a restart', async () => {
    const market = await open();
    const before = market.chartered();
    market.restart();
    market.fault = 'read';
    expect([await market.step(), market.chartered([], [before]), market.problem?.reason]).toEqual([
      [],
      before,
      'CannotHire',
    ]);
  });
});
