import { describe, expect, it } from 'vitest';
import {
  type Agreement,
  agreementDigest,
  decodeAgreements,
  encodeAgreements,
  MAX_AGREEMENTS_BYTES,
  maySign,
  mergeAgreements,
  mergeRecord,
  nextNumber,
  quorumOf,
  resolveAgreements,
  type SignedAgreement,
  seatsOf,
  votingSetOfAgreement,
} from '../../../../src/network/joint/index.ts';
import { quorumsOverlap } from '../../../../src/network/joint/succession.ts';
import { quorumWeight } from '../../../../src/network/trust/index.ts';
import { a, b, c, d, e, first, MODEL, next, ownersOf, PARTIES, type Party, signed } from './owners.ts';

const three = first(a, b, c);
const founded = await signed(three, a, b, c);
const resolved = async (...list: SignedAgreement[]) => resolveAgreements(await mergeAgreements(list));
const unsigned = (agreement: Agreement): SignedAgreement => ({ agreement, signatures: {} });

/** For many agreements, where real signatures would only take time. */
const marked = (agreement: Agreement, ...parties: Party[]): SignedAgreement => ({
  agreement,
  signatures: Object.fromEntries(parties.map(({ card }) => [card.authority, '0'.repeat(128)])),
});
const isSignature = async () => true;
const withText = (length: number) => ({
  models: [{ ...MODEL, uid: 'uid-2', spec: { ...MODEL.spec, architecture: { keras: 'x'.repeat(length) } } }],
});

describe('a file of agreements', () => {
  it('is read as it was written', () => {
    expect(decodeAgreements(encodeAgreements([founded]))).toEqual([founded]);
  });

  it('has a digest that does not depend on the order of fields', () => {
    const reversed = Object.fromEntries(Object.entries(three).reverse()) as unknown as Agreement;
    expect(agreementDigest(reversed)).toBe(agreementDigest(three));
  });

  const withSeat = (change: object) => ({
    owners: [...ownersOf([a]), { ...b.card, weight: 1, seats: [{ ...b.card.seats[0], ...change }] }],
  });
  it.each([
    ['the peer id', withSeat({ peerId: a.card.authority })],
    ['the stake key', withSeat({ stakeKey: a.card.seats[1]!.stakeKey })],
    ['not a point', withSeat({ stakeKey: `02${'0'.repeat(64)}` })],
    ['a TCP port', withSeat({ addresses: ['/unix/socket'] })],
    ['the owner a twice', { owners: ownersOf([a, a]) }],
    ['the number 1 or a predecessor', { number: 2 }],
    ['uid', { models: [{ ...MODEL, uid: '../other' }] }],
    ['levels', { models: [{ ...MODEL, spec: { deep: JSON.parse('['.repeat(99) + ']'.repeat(99)) } }] }],
    ['at most 98304', withText(100_000)],
    ['at most 524288', withText(600_000)],
    ['\\u{1b}', { '\u001b[2J': 1 }],
  ])('is refused with "%s"', (words, change) => {
    const text = JSON.stringify({ agreements: [{ agreement: { ...three, ...change }, signatures: {} }] });
    expect(() => decodeAgreements(text)).toThrow(words);
  });
});

describe('the quorum', () => {
  it.each([
    [2, 5],
    [3, 7],
    [4, 9],
  ])('of %d equal owners is %d seats', (owners, seats) => {
    const agreement = first(...PARTIES.slice(0, owners));
    const needed = quorumWeight(votingSetOfAgreement(agreement).total, quorumOf(agreement));
    expect(Math.ceil(Number(needed) / seatsOf(agreement)[0]!.weight)).toBe(seats);
  });

  it('gives an owner the same weight with any number of seats', () => {
    const owners = ownersOf([a, b]).map((one, at) => ({ ...one, seats: one.seats.slice(0, at + 1) }));
    expect(seatsOf({ owners }).map(({ name, weight }) => `${name} ${weight}`)).toEqual(['a.0 6', 'b.0 3', 'b.1 3']);
  });

  it('is out of reach of the heaviest owner alone', () => {
    const owners = ownersOf([a, b]).map((one, at) => ({ ...one, weight: at === 0 ? 100 : 1 }));
    expect(quorumOf({ owners })).toBe('995/999');
  });
});

describe('an agreement', () => {
  it('is in force once the copies of all owners are merged', async () => {
    const copies = await Promise.all([a, b, c].map((one) => signed(three, one)));
    expect((await resolved(...copies.slice(1))).pending).toMatchObject([{ signedBy: ['b', 'c'], missing: ['a'] }]);
    expect(await resolved(...copies)).toMatchObject({ id: agreementDigest(three), current: three, pending: [] });
  });

  it('keeps no signature of a stranger or for another agreement, and loses no valid one to them', async () => {
    const wrong = { agreement: three, signatures: (await signed(first(a, b), a, b)).signatures };
    const valid = await signed(three, a);
    expect(await mergeAgreements([wrong, await signed(three, d)], [valid])).toEqual([valid]);
  });

  it('needs the owner that it removes from three, but not from four', async () => {
    const two = await signed(next(three, { owners: ownersOf([a, b]) }), a, b);
    expect((await resolved(founded, two)).pending).toMatchObject([{ missing: ['c'] }]);
    const four = first(a, b, c, d);
    const successor = await signed(next(four, { owners: three.owners }), a, b, c);
    expect((await resolved(await signed(four, a, b, c, d), successor)).current?.number).toBe(2);
  });

  it('needs the owner that it adds', async () => {
    const successor = await signed(next(three, { owners: ownersOf([a, b, c, d]) }), a, b, c);
    expect((await resolved(founded, successor)).pending).toMatchObject([{ missing: ['d'] }]);
  });

  it('has no successor if it has one owner', async () => {
    expect((await resolved(await signed(first(a), a), await signed(next(first(a)), a))).current?.number).toBe(1);
  });

  it('loses against a complete one with a higher number', async () => {
    const [second, third] = await Promise.all([2, 3].map((number) => signed(next(three, { number }), a, b, c)));
    expect((await resolved(third!, founded, second!)).chain).toEqual([founded, third]);
  });
});

describe('a record', () => {
  it('takes neither another network nor unsigned proposals from other owners', async () => {
    const received = [[await signed(first(d, e), d, e), unsigned(next(three))]];
    expect(await mergeRecord({ own: [[]], received })).toEqual([]);
    expect(await mergeRecord({ own: [[founded]], received })).toEqual([founded]);
  });

  it('keeps the proposals of others while one owner floods it', async () => {
    const honest = marked(next(three, withText(90_000)), a);
    const draft = unsigned(next(three, { number: 3 }));
    const flood = Array.from({ length: 40 }, (_, at) =>
      marked(next(three, { number: 9 + at, ...withText(50_000) }), c),
    );
    const record = await mergeRecord({ own: [[founded, draft]], received: [flood, [honest]], isSignature });
    expect(record.map(({ agreement }) => agreement.number)).toEqual([1, 2, 3, 47, 48]);
  });

  it('refuses to sign before the chain outgrows a file', () => {
    const list = [founded];
    for (;;) {
      const one = next(list.at(-1)!.agreement, withText(30_000));
      const verdict = maySign([...list, unsigned(one)], agreementDigest(one), a.card.authority);
      if (!verdict.ok) {
        expect(verdict.reason).toBe('RecordFull');
        break;
      }
      list.push(marked(one, a, b, c));
    }
    expect(list.length).toBeGreaterThan(10);
    expect(encodeAgreements(list).length).toBeLessThan(MAX_AGREEMENTS_BYTES);
  });
});

describe('an authority', () => {
  const second = next(three, { models: [] });
  const changed = { ...MODEL, spec: { ...MODEL.spec, architecture: { preset: 'logistic' } } };
  it.each([
    ['NumberUsed', [marked(second, a)], next(three)],
    ['NumberUsed', [marked(next(three, { number: 3 }), a)], second],
    ['Outdated', [marked(second, a, b, c)], next(three, { number: 3 })],
    ['NumberTooHigh', [], next(three, { number: 102 })],
    ['TooManyChanges', [], next(three, { owners: ownersOf([a, d, e]) })],
    ['OtherNetwork', [], first(a, b)],
    ['NotListed', [], first(d, e)],
    ['Unknown', [], next(second)],
    [
      'ModelRefused',
      [],
      next(three, {
        models: [{ ...MODEL, spec: { data: { source: { configMap: { name: 'rows', key: 'rows.csv' } } } } }],
      }),
    ],
    ['ModelRefused', [], next(three, { models: [changed] })],
  ])('refuses with %s', (reason, earlier, agreement) => {
    const list = [founded, ...earlier, unsigned(agreement)];
    expect(maySign(list, agreementDigest(agreement), a.card.authority)).toMatchObject({ ok: false, reason });
  });

  it('can add or remove one of any number of equal owners, but not replace one of two or four', () => {
    const of = (from: number, to: number): Agreement => ({
      ...three,
      owners: Array.from({ length: to - from }, (_, at) => ({ ...a.card, authority: String(from + at), weight: 1 })),
    });
    for (let count = 2; count < 16; count++) {
      expect(quorumsOverlap(of(0, count), of(0, count + 1)), `${count}`).toBe(true);
      expect(quorumsOverlap(of(0, count + 1), of(0, count)), `${count}`).toBe(true);
    }
    expect([2, 3, 4].map((count) => quorumsOverlap(of(0, count), of(1, count + 1)))).toEqual([false, true, false]);
  });

  it('proposes above the numbers of others, unless one owner has made them up', () => {
    const list = [founded, marked(next(three, { number: 4 }), b), marked(next(three, { number: 1e15 }), c)];
    expect(nextNumber(list, a.card.authority)).toBe(5);
  });
});
