import { describe, expect, it } from 'vitest';
import { agreementSchema } from '../../../../src/network/joint/index.ts';
import { chainCharterSchema } from '../../../../src/network/membership/chain-charter.ts';
import { modelsSchema } from '../../../../src/network/membership/charter-schemas.ts';
import {
  type ChainCharter,
  generateIdentity,
  MAX_CHARTER_KEYS,
  type Member,
  openCharter,
  signCharter,
  wireName,
} from '../../../../src/network/membership/index.ts';
import { withDeposits } from '../../../../src/operator/chain/charter.ts';
import { isFollowed } from '../../../../src/operator/chain/use.ts';
import { aDeployment, aKey, anAddress, aView } from '../../market/chain/views.ts';
import { agreementOf, DIGITS, testOwner } from '../joint/other-owners.ts';
import { a, aNode, aSpec, b, c, charterOf, jointSpec, someTerms, useOf } from './worlds.ts';

const keys = [aKey(a.key, { weight: 700 }, 2000), aKey(b.key, { weight: 300 }, 1000), { key: c.key, limit: 0 }];
const view = aView({ keys });
const nodes = [aNode(a.stakeKey, 2), aNode(b.stakeKey), aNode(c.stakeKey)];
const chain = charterOf(view, nodes);
const last = { chain };
const later = (period: number, more = {}) =>
  aView({ keys, period, block: { ...view.block, number: 100 + period }, ...more });
const versioned = () => ['digits'];
const wanted = (of: ChainCharter) => of.keys.map((one) => one.wanted);

describe('the deployment in use', () => {
  it('gives its name to votes, and survives signing', async () => {
    const authority = await generateIdentity();
    const charter = { network: 'ns/flock', seq: 1, issuedAt: 1, members: [], models: [], placements: [], chain };
    const signed = await signCharter(charter, authority.key);
    const opened = await openCharter(signed, { authority: authority.peerId, network: 'ns/flock' });
    expect(opened.chain).toEqual(chain);
    expect(wireName(opened)).toBe(view.network);
  });

  it('does not begin or change while a Model has versions', () => {
    expect(useOf(view, { versioned })).toMatchObject({ refusal: { reason: 'ModelInTheWay' } });
    expect(charterOf(view, nodes, { versioned })).toBeUndefined();
    const other = aView({ network: 'cd'.repeat(32) });
    expect(charterOf(other, nodes, { last, versioned })).toBe(chain);
    expect(charterOf(other, nodes, { last }).network).toBe(other.network);
  });

  it('outlasts the Network for as long as a Model has versions', () => {
    expect(charterOf(undefined, nodes, { last, versioned, spec: undefined })).toBe(chain);
    expect(charterOf(undefined, nodes, { last, spec: undefined })).toBeUndefined();
  });

  it('remembers the contracts for workers that the spec no longer names', () => {
    const listed = (...contracts: (number | undefined)[]) =>
      contracts.reduce((before, nth) => {
        const hiring = nth === undefined ? {} : { workers: { contract: anAddress(nth), price: '1', budget: '1' } };
        const spec = { ...aSpec(), chain: { ...aSpec().chain!, ...hiring } };
        return charterOf(view, nodes, { last: { chain: chainCharterSchema.parse(before) }, spec });
      }, chain).workerContracts;
    expect(listed(undefined)).toBeUndefined();
    expect(listed(1, 1, 2, undefined)).toEqual([anAddress(1), anAddress(2)]);
    expect(listed(1, 2, 3, 4, 5, 6, 7, 8, 1, 9)).toEqual([3, 4, 5, 6, 7, 8, 1, 9].map((nth) => anAddress(nth)));
  });

  it('is waited for if the charter is lost and versions exist', () => {
    expect(useOf(undefined, { last: undefined, versioned }).isNameUnknown).toBe(true);
    expect(useOf(undefined, { last: undefined }).isNameUnknown).toBe(false);
    expect(useOf(view, { last: undefined, versioned }).live?.view).toBe(view);
  });

  it('needs a name that receipts and commitments can carry', () => {
    expect(useOf(aView({ network: 'x'.repeat(40) })).refusal?.reason).toBe('WrongDeployment');
  });

  it('is that of the agreement in a joint network, under the id of the network', () => {
    const joint = { spec: jointSpec(), terms: someTerms() };
    expect(wanted(charterOf(view, nodes, joint))).toEqual([6000, 12_000]);
    expect(isFollowed(joint.spec, joint.terms)).toBe(true);
    const other = jointSpec({ contracts: { ...aDeployment.contracts, storage: anAddress(9) } });
    expect(isFollowed(other, joint.terms)).toBe(false);
    for (const [use, says] of [
      [useOf(view, { ...joint, spec: other }), 'spec.chain has another deployment'],
      [useOf(aView({ network: 'cd'.repeat(32) }), joint), 'whose name is not the id'],
      [useOf(view, { ...joint, terms: someTerms({ chain: undefined }) }), 'names no chain'],
      [useOf(view, { spec: joint.spec }), 'No agreement is in force'],
    ] as const) {
      expect(use.live).toBeUndefined();
      expect(use.refusal?.message).toContain(says);
    }
  });
});

it('reserves the uid of statements, and a chain for successors of the first agreement', async () => {
  const first = agreementOf([(await testOwner('a')).card]);
  const problem = (change: object) => agreementSchema.safeParse({ ...first, ...change }).error?.message;
  expect(problem({ models: [{ ...DIGITS, uid: 'settlement' }] })).toContain('is reserved for statements');
  expect(problem({ chain: aDeployment })).toContain('cannot name a chain');
  expect(problem({ chain: aDeployment, number: 2, predecessor: view.network })).toBeUndefined();
  const model = { uid: 'settlement', name: 'digits', generation: 1, spec: {}, probeSeed: 1 };
  expect(modelsSchema.safeParse([model]).error?.message).toContain('is reserved for statements');
});

describe('the facts in a charter', () => {
  it('stay with a new block, without a view, and with a view that is behind', () => {
    expect(charterOf(later(2), nodes, { last })).toBe(chain);
    expect(charterOf(undefined, nodes, { last })).toBe(chain);
    expect(charterOf(aView({ block: { ...view.block, number: 99 } }), nodes, { last })).toBe(chain);
    expect(charterOf(later(3, { nextPeriod: 2 }), nodes, { last })).toMatchObject({ nextPeriod: 2, block: 103 });
  });

  it('follow the spec while the chain is away', () => {
    const spec = aSpec({ withdrawalAddress: `0x${'AB'.repeat(20)}` });
    expect(charterOf(undefined, nodes, { last, spec }).withdrawal).toBe(`0x${'ab'.repeat(20)}`);
  });

  it('remove a key only after no validator has had it for a whole period', () => {
    expect(wanted(chain)).toEqual([2000, 1000, 1000]);
    const rest = nodes.slice(1);
    const missing = { last: { chain: charterOf(view, rest, { last }) } };
    expect(wanted(charterOf(later(3), rest, missing))[0]).toBe(2000);
    expect(wanted(charterOf(undefined, rest, missing))[0]).toBe(2000);
    expect(wanted(charterOf(later(4), [...rest, aNode(undefined)], missing))[0]).toBe(2000);
    expect(wanted(charterOf(later(4), [], missing))[0]).toBe(2000);
    const gone = { last: { chain: charterOf(later(4), rest, missing) } };
    expect(wanted(gone.last.chain)[0]).toBe(0);
    expect(charterOf(undefined, nodes, gone).keys).toEqual(chain.keys);
  });
});

describe('voting weights', () => {
  const members = [a, b, c].map(({ stakeKey }) => ({ role: 'validator', stakeKey, weight: 1 }) as Member);
  const weights = (change: object, isAbandoned = false) =>
    withDeposits(members, charterOf(aView({ keys, ...change }), nodes), isAbandoned).map(({ weight }) => weight);

  it('are the active deposits once the deployment is open', () => {
    expect(weights({ openedAt: 0 })).toEqual([1, 1, 1]);
    expect(weights({})).toEqual([700, 300, 0]);
    expect(weights({ keys: [keys[0], aKey(b.key, { state: 'Leaving' })] })).toEqual([700, 0, 0]);
  });

  it('are the stakes again without an active deposit or a Network, but not for a slashed key', () => {
    expect(weights({ keys: [aKey(a.key, { state: 'Slashed' }), aKey(b.key, { state: 'Leaving' })] })).toEqual([
      0, 1, 1,
    ]);
    expect(weights({}, true)).toEqual([1, 1, 1]);
  });
});

describe('a chain with more deposits than a charter can list', () => {
  const strangers = Array.from({ length: MAX_CHARTER_KEYS }, (_, at) =>
    aKey(`0x${String(at).padStart(40, '0')}`, { weight: 1 }, 1),
  );
  const all = [...strangers, ...keys];
  const weights = all.map(({ key }) => ({ key, weight: 1 }));
  const snapshots = [
    { period: 0, weights: weights.slice(0, MAX_CHARTER_KEYS) },
    { period: 1, weights },
  ];
  const crowded = charterOf(aView({ keys: all, snapshots }), nodes);

  it('still gets charters, with only the snapshots that are complete', async () => {
    const authority = await generateIdentity();
    const charter = { network: 'ns/flock', seq: 1, issuedAt: 1, members: [], models: [], placements: [] };
    const signed = await signCharter({ ...charter, chain: crowded }, authority.key);
    const opened = await openCharter(signed, { authority: authority.peerId, network: 'ns/flock' });
    expect(opened.chain?.snapshots.map(({ period }) => period)).toEqual([0]);
  });

  it('keeps the keys of our validators, whose votes depend on them', () => {
    expect(crowded.keys.slice(-keys.length)).toEqual(chain.keys);
  });
});
