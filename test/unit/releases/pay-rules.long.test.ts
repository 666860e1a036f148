/** Voters of release 0.3.0, with its own code, beside voters of this one. */
import { mkdtemp, rm } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { addressOfKey, type CertifiedStatement, loadEncodings } from '../../../src/market/chain/index.ts';
import * as settlement from '../../../src/market/settlement/index.ts';
import { findingsOf } from '../../../src/network/audit/index.ts';
import { generateIdentity, parseIdentity } from '../../../src/network/membership/index.ts';
import { generateStakeKey, StakeKey, voteDigest } from '../../../src/network/trust/index.ts';
import { Ballot } from '../../../src/validator/settlement/ballot.ts';
import type { Voter } from '../../../src/validator/settlement/voters.ts';
import {
  chainOf,
  electorateOf,
  factsOf,
  jobOf,
  KEYS,
  settled,
  sheetOf,
  versionOf,
} from '../market/settlement/fixtures.ts';
import { hasHistory, unpack } from './sources.ts';

const current = { ...settlement, Ballot };
let released: typeof current;

/** The first key never rests, so the two versions of the rules differ by far more than voters tolerate. */
const STEPS = [22_500, 2500, 2500, 2500];

/** Four voters. @returns what runs a period, in which each is `o`ld, `n`ew or away (`-`), and gives the first key's percent of its pay */
async function network(): Promise<(releases: string) => Promise<number | undefined>> {
  const encodings = await loadEncodings();
  const seats = await Promise.all(
    STEPS.map(async (steps) => {
      const [stake, identity] = [new StakeKey(generateStakeKey()), parseIdentity((await generateIdentity()).key)];
      const voter = { peerId: identity.peerId, stakeKey: stake.publicKey, key: addressOfKey(stake.publicKey) } as Voter;
      return { ...voter, steps, stake, identity, file: JSON.stringify(new released.Ledger()) };
    }),
  );
  const voters = {
    all: () => seats,
    of: (id: string) => seats.find(({ peerId }) => peerId === id),
    isPaired: () => true,
  };
  const attestations = { offer: () => ({ versions: [versionOf(1)], isComplete: true }), isChecked: () => true };
  const statements: CertifiedStatement[] = [];
  let chain = chainOf({ keys: seats.map(({ key }) => ({ key, limit: 1, wanted: 1, state: 'Active' })) });
  let period = -1;

  const start = (seat: (typeof seats)[number], code: typeof current) => {
    const ledger = new code.Ledger(JSON.parse(seat.file));
    for (const { key, steps } of seats) {
      const entry = { job: 1, period, key };
      if (key !== seat.key) ledger.addFindings(entry, findingsOf({ count: 1, steps, stride: 1, outcomes: ['passed'] }));
      else if (code === current) ledger.addOwn(entry, steps);
    }
    const rules = code === current && { rules: { newest: 2, inForce: ledger.rules ?? 1 } };
    const electorate = new code.Electorate({ period, weights: seats.map(({ key }) => ({ key, weight: 1 })) });
    const ballot = new code.Ballot(new code.StatementVotes(chain, electorate, encodings), {
      ...{ identity: seat.identity, voters, attestations, books: { statements }, log: pino({ level: 'silent' }) },
      sheet: () => sheetOf({ rows: ledger.rows(0, period), ...rules }),
      sign: async (vote) => seat.stake.sign(voteDigest(vote)),
    });
    return { seat, ledger, ballot };
  };
  const payOfFirst = () => Number(chain.work[0]!.pays.find(({ key }) => key === seats[0]!.key)?.amount ?? 0);

  return async (releases) => {
    period += 1;
    const running = seats.flatMap((seat, at) =>
      releases[at] === '-' ? [] : start(seat, releases[at] === 'o' ? released : current),
    );
    const boards = running.map(({ ballot }) => ballot.board);
    for (let turn = -1; turn < 4; turn++)
      for (const { ballot } of [running, running, running, running, running].flat()) {
        await ballot.act(chain, turn);
        for (const bytes of ballot.board.messages.values()) for (const board of boards) board.add(bytes, voters.of, 9);
      }
    for (const { seat, ledger, ballot } of running) {
      if (ballot.rules !== undefined) ledger.noteRules(ballot.rules);
      seat.file = JSON.stringify(ledger);
    }
    const certified = boards[0]!.certified();
    if (certified === undefined) return undefined;
    // All sign the same, also a voter whose own figures differ.
    expect(certified.signatures).toHaveLength(running.length);
    const [pay, earned] = [payOfFirst(), Number(chain.work[0]!.earned)];
    statements.push(certified);
    chain = settled(chain, period, { ...certified.statement, ...certified.accounts });
    return Math.round((100 * (payOfFirst() - pay)) / (Number(chain.work[0]!.earned) - earned));
  };
}

describe.skipIf(!hasHistory())('beside voters of release 0.3.0', () => {
  let folder: string;
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'murmuration-pay-'));
    const load = createRequire(join(await unpack('0.3.0', folder), 'index.ts'));
    released = { ...load('./settlement/index.ts'), ...load('./validator/settlement/ballot.ts') };
  });
  afterAll(() => rm(folder, { recursive: true, force: true }));

  it('every period is paid while owners upgrade and roll back one after another', async () => {
    const run = await network();
    const percents = [];
    for (const releases of ['oooo', 'ooon', 'o-nn', 'oonn', 'onnn', 'nnnn', 'nnno', 'nnoo', 'nooo'])
      percents.push(await run(releases));
    expect(percents).toEqual([75, 75, 75, 75, 25, 25, 25, 75, 75]);
  });

  it('a key that rolls back while another is away only delays the statement', async () => {
    const run = await network();
    expect([await run('nnnn'), await run('onn-'), await run('onnn')]).toEqual([25, undefined, 25]);
  });

  it('version 1 of the rules gives the same statement for any sheets', () => {
    const four = <T>(item: fc.Arbitrary<T>) => fc.array(item, { minLength: 4, maxLength: 4 });
    const figure = fc.oneof(fc.constant(0), fc.nat(100), fc.nat(9000));
    const tally = fc.record({ claimed: figure, audited: figure, failed: figure, doubted: figure, stride: figure });
    const row = (period: number) =>
      four(tally).map((all) => ({
        job: 1,
        period,
        bonded: KEYS,
        tallies: all.map((one, at) => ({ ...one, key: KEYS[at]! })),
      }));
    const sheet = fc.record({ rows: fc.tuple(row(0), row(1)), unexposed: fc.subarray(KEYS) }).map(sheetOf);
    const world = fc.record({
      sheets: fc.array(sheet, { minLength: 3, maxLength: 4 }),
      weights: four(fc.integer({ min: 1, max: 5 })),
      owners: fc.constantFrom('', 'abcd', 'abcc'),
      job: fc.record({ pay: fc.constantFrom('audits', 'gain'), budget: fc.bigInt(1n, 3n * 10n ** 7n).map(String) }),
    });
    const property = fc.property(world, ({ sheets, weights, owners, job }) => {
      const facts = factsOf(1, sheets, {
        chain: chainOf({ work: [jobOf(job)] }),
        electorate: electorateOf(1, weights),
        workers: KEYS.map((key, at) => ({ key, owner: owners[at] })),
      });
      expect(current.draftOf({ ...facts, rules: 1 })).toEqual(released.draftOf(facts));
    });
    fc.assert(property, { numRuns: 300 });
  });
});
