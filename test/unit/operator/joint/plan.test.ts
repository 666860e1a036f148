import { beforeAll, describe, expect, it } from 'vitest';
import { ANNOTATIONS, API_VERSION, findCondition, modelUid, Network } from '../../../../src/api/index.ts';
import { silent } from '../../../../src/lib/base/index.ts';
import {
  type Agreement,
  agreementDigest,
  decodeAgreements,
  type SignedAgreement,
} from '../../../../src/network/joint/index.ts';
import type { Charter, Member } from '../../../../src/network/membership/index.ts';
import { generateIdentity, signCharter } from '../../../../src/network/membership/index.ts';
import { HAND_OVER_MS } from '../../../../src/operator/agreements/hand-over.ts';
import { buildAgreements, readAgreements, recordOf } from '../../../../src/operator/agreements/record.ts';
import {
  modelsOf,
  notAgreed,
  type TermsWorld,
  termsOf,
  withoutOwners,
} from '../../../../src/operator/agreements/terms.ts';
import { jointPart, jointValidators } from '../../../../src/operator/joint/charter.ts';
import { buildModel } from '../../../../src/operator/joint/children/model.ts';
import { Mail } from '../../../../src/operator/joint/mail.ts';
import { formerOwnersOf, ownersOf } from '../../../../src/operator/joint/owners.ts';
import { modelsCondition, planJoint } from '../../../../src/operator/joint/plan.ts';
import { cardOf, seatsCondition } from '../../../../src/operator/joint/seats.ts';
import { approvalsOf, isOurs } from '../../../../src/operator/joint/signing.ts';
import { jointStatus } from '../../../../src/operator/joint/status.ts';
import { updateRecord } from '../../../../src/operator/joint/update-record.ts';
import type { JointWorld } from '../../../../src/operator/joint/world.ts';
import { buildRecord, readRecord } from '../../../../src/operator/network/charter-record.ts';
import { charterContent } from '../../../../src/operator/network/plan.ts';
import { NetworkReports } from '../../../../src/operator/reports/network-reports.ts';
import { agreementOf, DIGITS, signedBy, type TestOwner, testOwner } from './other-owners.ts';

const NOW = Date.parse('2027-01-01T12:00:30Z');
let [a, b, c, d] = [] as unknown as [TestOwner, TestOwner, TestOwner, TestOwner];
let first: SignedAgreement;

beforeAll(async () => {
  [a, b, c, d] = await Promise.all([testOwner('a'), testOwner('b'), testOwner('c'), testOwner('d')]);
  first = await signedBy(agreementOf([a.card, b.card, c.card]), a, b, c);
});

const successor = (change: Partial<Agreement> = {}): Agreement => ({
  ...first.agreement,
  ...{ number: 2, predecessor: agreementDigest(first.agreement) },
  ...change,
});

interface Setting {
  readonly list?: readonly SignedAgreement[];
  readonly isSealed?: boolean;
  readonly spec?: object;
  /** Whose keys the validator has. */
  readonly keys?: TestOwner;
  readonly owners?: readonly object[];
  readonly models?: readonly object[];
}

/** Owner a with one validator, which is its seat. */
function world({
  list = [first],
  isSealed = true,
  spec,
  keys = a,
  owners = [],
  models = [],
}: Setting = {}): JointWorld {
  const metadata = { name: 'ward', namespace: 'garden', uid: 'network-1', resourceVersion: '1' };
  const seats = [{ node: 'flock-0', address: 'a.example:4003' }];
  const network = Network.parse({
    apiVersion: API_VERSION,
    kind: 'Network',
    metadata,
    spec: { owner: 'a', seats, ...spec },
  });
  const { peerId, stakeKey } = keys.card.seats[0]!;
  const node = {
    metadata: { name: 'flock-0', namespace: 'garden' },
    spec: { network: 'ward', stake: { amount: 7 }, storage: { size: '1Gi' } },
    status: { peerId, stake: { publicKey: stakeKey, reserved: true } },
  };
  // The clock of the seat is far behind.
  const received = { at: NOW, report: { at: 500_000, models: [], owners } };
  return {
    ...{ network, now: NOW, authority: a.card.authority, record: recordOf(list, isSealed), stored: undefined },
    seats: [{ spec: network.spec.seats![0], node, service: undefined }],
    ...{ validators: [{ node, pod: undefined, received }], services: [], models, isListening: true },
  } as never;
}

const agreedModel = () => buildModel(world().network, modelsOf(first.agreement)[0]!);
const statusOf = (seen: JointWorld) =>
  jointStatus(seen, { approvals: approvalsOf(seen, true), owners: ownersOf(seen, first.agreement), refused: [] });

describe('signing', () => {
  const judged = async (agreement: Agreement, setting: Setting = {}, isCaughtUp = true) => {
    const list = [...(setting.list ?? [first]), await signedBy(agreement, b)];
    return approvalsOf(world({ ...setting, list, spec: { approved: [agreementDigest(agreement)] } }), isCaughtUp);
  };

  it('refuses an agreement that has other keys or addresses for us', async () => {
    const [seat] = a.card.seats;
    expect(await judged(agreementOf([a.card, b.card]), { list: [] })).toMatchObject([{ is: 'signable' }]);
    for (const seats of [d.card.seats, [{ ...seat!, addresses: ['/dns/b.example/tcp/1'] }]]) {
      const approvals = await judged(agreementOf([{ ...a.card, seats }, b.card]), { list: [] });
      expect(approvals).toMatchObject([{ is: 'refused', message: expect.stringContaining('status.card') }]);
    }
  });

  it('refuses to join while a Model of the network would lose its versions', async () => {
    const joining = (network: string) => {
      const models = [{ metadata: { name: 'own' }, spec: { network }, status: { version: { age: 500 } } }];
      return judged(agreementOf([a.card, b.card]), { list: [], models });
    };
    expect(await joining('ward')).toMatchObject([{ is: 'refused', message: expect.stringContaining('Model own') }]);
    expect(await joining('other')).toMatchObject([{ is: 'signable' }]);
  });

  it('refuses a model that reads a ConfigMap of ours', async () => {
    const spec = { data: { source: { configMap: { name: 'rows' } }, partition: 'own' } };
    const approvals = await judged(successor({ models: [{ uid: 'other', name: 'other', spec }] }));
    expect(approvals).toMatchObject([{ is: 'refused', message: expect.stringContaining('data.source.configMap') }]);
  });

  it('waits for the records of the other owners, and then does not sign a number again', async () => {
    const wanted = successor({ models: [] });
    expect(await judged(wanted, {}, false)).toMatchObject([{ is: 'waiting' }]);
    expect(await judged(wanted)).toMatchObject([{ is: 'signable' }]);
    const forgotten = await signedBy(successor(), a);
    expect(await judged(wanted, { list: [first, forgotten] })).toMatchObject([{ is: 'refused' }]);
  });

  it('does not let another namespace with a copy of the file take our place', async () => {
    const copy = { isSealed: false, keys: d };
    expect(isOurs(world({ isSealed: false }))).toBe(true);
    expect(isOurs(world(copy))).toBe(false);
    const takeover = successor(agreementOf([cardOf(world(copy))!, b.card, c.card], { number: 2 }));
    expect(await judged(takeover, copy)).toMatchObject([
      { is: 'refused', message: expect.stringContaining('no validator') },
    ]);
    expect(await judged(takeover, { keys: d })).toMatchObject([{ is: 'signable' }]);
    expect(planJoint(world(copy))).toEqual([]);
  });

  it('trusts a record only in its own namespace, and only as far as its signatures are valid', async () => {
    const { network, record } = world();
    const authority = { peerId: a.card.authority, authorityKey: a.key } as never;
    const stored = buildAgreements(network, record, authority);
    expect((await readAgreements(stored, network, authority)).isSealed).toBe(true);
    const copied = { ...stored, metadata: { ...stored.metadata, namespace: 'other' } };
    expect((await readAgreements(copied, network, authority)).isSealed).toBe(false);
    const forged = buildAgreements(
      network,
      recordOf([{ ...first, agreement: { ...first.agreement, name: 'x' } }], true),
      authority,
    );
    expect((await readAgreements(forged, network, authority)).resolved.current).toBeUndefined();
    const later = { ...network, metadata: { ...network.metadata, uid: 'network-2' } };
    expect((await readAgreements(stored, later, authority)).list).toEqual([]);
  });
});

describe('the update of the record', () => {
  const stored = { metadata: { resourceVersion: '5' } };
  async function update(seen: JointWorld, patch: (...request: unknown[]) => Promise<unknown> = async () => ({})) {
    const sent: string[] = [];
    const exchange = async (_: unknown, text: string) => [String(sent.push(text))];
    const mail = new Mail({ exchange, onMail: () => undefined, now: () => NOW, log: silent });
    const context = { client: { patch }, events: { record: () => undefined }, log: silent } as never;
    const authority = { peerId: a.card.authority, authorityKey: a.key } as never;
    const result = await updateRecord(context, { ...seen, stored } as never, authority, mail).catch(() => undefined);
    return { sent, world: result?.world };
  }
  const approving = async (agreement: Agreement) =>
    world({ list: [first, await signedBy(agreement, b, c)], spec: { approved: [agreementDigest(agreement)] } });

  it('sends no signature that it could not store under its lock', async () => {
    const requests: unknown[][] = [];
    const refuse = async (...request: unknown[]) => Promise.reject(new Error(`conflict ${requests.push(request)}`));
    expect((await update(await approving(successor()), refuse)).sent).toEqual([]);
    expect(requests[0]?.[3]).toMatchObject({ resourceVersion: '5' });
  });

  it('does not join while a Model that is newer than our signature would lose its versions', async () => {
    const own = { metadata: { name: 'own' }, spec: { network: 'ward' }, status: { version: { age: 500 } } };
    const waiting = (await update(world({ isSealed: false, models: [own] }))).world!;
    expect(findCondition({ status: statusOf(waiting) }, 'Agreed')).toMatchObject({
      reason: 'ModelInTheWay',
      message: expect.stringContaining('Model own would lose'),
    });
    const { network, record, authority } = waiting;
    const terms = termsOf({ spec: network.spec, record, authority, models: [], charter: undefined, sets: new Map() });
    expect(terms).toBeUndefined();
    expect(statusOf((await update({ ...waiting, models: [] })).world!).agreement?.number).toBe(1);
    // A network that has joined stays joint.
    expect(statusOf((await update(world({ models: [own] }))).world!).agreement?.number).toBe(1);
  });

  it('keeps our seats for a while if our signature completes an agreement without them', async () => {
    const { sent, world: after } = await update(
      await approving(successor(agreementOf([b.card, c.card], { number: 2 }))),
    );
    expect(decodeAgreements(sent[0] ?? '')[1]?.signatures).toHaveProperty(a.card.authority);
    expect(statusOf(after!).agreement?.number).toBe(1);
    expect(statusOf((await update({ ...after!, now: NOW + HAND_OVER_MS })).world!).ready).toBe('no: NotInAgreement');
    expect(statusOf((await update(await approving(successor()))).world!).agreement?.number).toBe(2);
  });
});

describe('the Models of an agreement', () => {
  it('are created without an owner, and then left alone', () => {
    expect(planJoint(world())).toMatchObject([{ do: 'create', object: { spec: { network: 'ward' } } }]);
    expect(agreedModel().metadata.ownerReferences).toBeUndefined();
    expect(modelUid(agreedModel())).toBe(DIGITS.uid);
    expect(planJoint(world({ models: [agreedModel()] }))).toEqual([]);
  });

  it('do not replace a Model with the same name, even if it is annotated later', () => {
    const mine = { ...agreedModel(), status: {} };
    expect(mine.metadata.annotations).toHaveProperty([ANNOTATIONS.agreedUid]);
    expect(planJoint(world({ models: [mine] }))).toEqual([]);
    expect(statusOf(world({ models: [mine] })).ready).toBe('no: NameTaken');
  });
});

describe('the terms of a charter', () => {
  const termsWorld = ({ network, record, authority }: JointWorld, charter?: Charter): TermsWorld => ({
    ...{ spec: network.spec, record, authority, charter },
    ...{ models: [agreedModel()], sets: new Map() },
  });
  const contentOf = (seen: JointWorld, models = [agreedModel()], recordedModels: Charter['models'] = []) => {
    const nodes = seen.validators.map((one) => ({ ...one, hasOwnKey: true }));
    const terms = termsOf(termsWorld(seen));
    return charterContent({
      parts: [jointPart(terms, 'operator')],
      nodes,
      models,
      recordedModels,
      shards: [],
      users: [],
      operator: 'operator',
    } as never);
  };

  it.each([{ later: true }, { task: 'later' }])(
    'has all of a model with %o, which a newer release signed',
    async (more) => {
      const models = first.agreement.models.map((model) => ({ ...model, spec: { ...model.spec, ...more } }));
      const seen = world({ list: [await signedBy({ ...first.agreement, models }, a, b, c)], models: [agreedModel()] });
      expect(contentOf(seen).models).toMatchObject([{ spec: { ...more, network: 'ward' } }]);
      expect(planJoint(seen)).toEqual([]);
      expect(modelsCondition(seen).message).toMatch(/: (later|task) is .*Upgrade the operator/);
    },
  );
  const charterOf = (seen: JointWorld): Charter => {
    const { joint, voting } = termsOf(termsWorld(seen))!;
    const content = contentOf(seen);
    const models = content.models.map((one) => ({ ...one, voting: [{ from: 0, set: voting.digest }] }));
    return { ...content, models, joint, network: 'garden/ward', seq: 1, issuedAt: 0 };
  };

  it('keep our own gate, pin and history, also when the agreed fields of the Model are put right', () => {
    const { spec, ...model } = agreedModel();
    const serving = { version: `bafy${'a'.repeat(55)}`, gate: { promotion: 'Manual', promoted: 700 } } as const;
    const ours = { ...model, spec: { ...spec, serving, versions: { ...spec.versions, history: 7 } } };
    expect(planJoint(world({ models: [ours] }))).toEqual([]);
    const outdated = { ...ours, spec: { ...ours.spec, learning: { ...spec.learning, batchSize: 3 } } };
    expect(planJoint(world({ models: [outdated] })).map((action) => 'patch' in action && action.patch)).toEqual([
      { spec: { learning: { batchSize: null } } },
    ]);
    // A number that no version has would be left out as stale.
    const version = { cid: serving.version, short: 'bafy', age: 700, certifiedAt: '', bytes: 4, chunks: 1 };
    const trained = { ...outdated, status: { version, agreedUid: 'agreed-digits' } };
    expect(contentOf(world(), [trained]).models).toMatchObject([{ spec: { serving, versions: { history: 7 } } }]);
  });

  it('have the seats and no model of a first agreement that we have signed, if we collect its signatures', async () => {
    const digest = agreementDigest(first.agreement);
    const [ours, theirs] = [await signedBy(first.agreement, a), await signedBy(first.agreement, b, c)];
    const termsWith = (entry: SignedAgreement, spec: object, models: TermsWorld['models'] = []) =>
      termsOf({ ...termsWorld(world({ list: [entry], isSealed: false, spec })), models });
    const spec = { approved: [digest], collectSignatures: true };
    expect(termsWith(ours, spec)).toMatchObject({ joint: { id: digest }, seats: [{}, {}, {}], models: [] });
    expect(termsWith(theirs, spec), 'not signed by us').toBeUndefined();
    expect(termsWith(ours, { approved: [digest] }), 'not asked for').toBeUndefined();
    expect(termsWith(ours, { collectSignatures: true }), 'a copy of the record').toBeUndefined();
    expect(termsWith(ours, spec, [agreedModel()]), 'a Model would leave the charter').toBeUndefined();
  });

  it('have our overrides of addresses, and the blocked owners that exist', () => {
    const spec = { blocked: ['c', 'nobody'], addresses: [{ owner: 'b', addresses: ['10.0.0.1:5', '[::1]:6'] }] };
    const { joint, seats } = termsOf(termsWorld(world({ spec })))!;
    expect(joint.blocked).toEqual(['c']);
    expect(seats[1]?.addresses).toEqual(['/ip4/10.0.0.1/tcp/5', '/ip6/::1/tcp/6']);
  });

  it('say that the agreement names a chain, also if we do not use it', async () => {
    const at = `0x${'5a'.repeat(20)}` as const;
    const chain = { chainId: 31337, contracts: { stakes: at, jobs: at, storage: at, governance: at } };
    const onChain = world({ list: [first, await signedBy(successor({ chain }), a, b, c)] });
    expect([world(), onChain].map((one) => charterOf(one).joint?.isOnChain)).toEqual([undefined, true]);
  });

  it('give seats the factors of their owners, also when the record is lost', async () => {
    const owners = first.agreement.owners.map((one) => (one.owner === 'c' ? one : { ...one, factor: 40 }));
    const charter = charterOf(world({ list: [first, await signedBy(successor({ owners }), a, b, c)] }));
    expect(charter.members.map(({ factor }) => factor)).toEqual([undefined, 40, 40, undefined]);
    const kept = termsOf(termsWorld(world({ list: [] }), charter));
    expect(kept?.seats.map(({ factor }) => factor)).toEqual([40, 40, undefined]);
  });

  it('stay when the record is lost, and block all others once we are removed', async () => {
    const second = await signedBy(successor(), a, b, c);
    const charter = charterOf(world({ list: [first, second] }));
    for (const list of [[], [first]]) {
      const terms = termsOf(termsWorld(world({ list }), charter));
      expect(terms).toMatchObject({ joint: { number: 2, blocked: [] }, hasLeft: false });
      expect(terms?.voting.set?.voters).toHaveLength(3);
    }
    const without = await signedBy(successor(agreementOf([b.card, c.card], { number: 3 })), a, b, c);
    const terms = termsOf(termsWorld(world({ list: [first, without] }), charter));
    expect(terms).toMatchObject({ joint: { blocked: ['b', 'c'] }, models: [{ uid: DIGITS.uid }], hasLeft: true });
  });

  it('stay without a Network after a rollback, with the whole spec of a newer release', async () => {
    const last = charterOf(world());
    const models = last.models.map((one) => ({
      ...one,
      spec: { ...one.spec, learning: { ...one.spec.learning, future: 1 } },
    }));
    const charter = { ...last, members: last.members.slice(1), models };
    const { key, peerId } = await generateIdentity();
    const stored = buildRecord(
      'garden',
      'ward',
      { charter, signed: await signCharter(charter, key), sets: new Map() },
      undefined,
    );
    const read = (await readRecord(stored, { authority: peerId, network: charter.network })).charter;
    expect(termsOf({ ...termsWorld(world({ list: [] }), read), spec: undefined })?.models).toMatchObject([
      { spec: { learning: { future: 1 } } },
    ]);
    expect(contentOf(world(), [], read?.models).models).toEqual(models);
  });

  it('stay without any model while the network has a chain and a Network', () => {
    const { set } = termsOf(termsWorld(world()))!.voting;
    const charter = { ...charterOf(world()), models: [], chain: { work: [] } as never };
    const lost = { ...termsWorld(world({ list: [] }), charter), sets: new Map([[set!.digest, set!]]) };
    expect(termsOf(lost)).toMatchObject({ models: [], voting: { set }, chain: 'unknown', hasLeft: false });
    expect(termsOf({ ...lost, spec: undefined })).toBeUndefined();
  });

  it('keep a model whose Model was deleted, and leave an agreed Model out of an ordinary network', () => {
    const { models } = contentOf(world());
    expect(contentOf(world(), [], models).models).toEqual(models);
    expect(contentOf(world({ list: [] })).models).toEqual([]);
    expect(notAgreed(agreedModel(), undefined)).toMatchObject([{ reason: 'NotInAgreement' }]);
  });

  it('are needed for a Model with a secure sum, which validators do not get otherwise', () => {
    const model = { metadata: { name: 'own' }, spec: { learning: { commonRounds: {}, secureSum: true } } } as never;
    expect(jointPart(undefined, 'operator').models?.([model])).toEqual([]);
    expect(withoutOwners(model, undefined)).toEqual([
      { reason: 'SpecInvalid', message: expect.stringContaining('create the Model without it') },
    ]);
    expect(withoutOwners(model, termsOf(termsWorld(world())))).toEqual([]);
  });

  it('leave out a foreign seat that has the key of one of our validators', () => {
    const ours = { ...b.card.seats[0], name: 'flock-1', weight: 7 } as Member;
    const members = jointValidators([ours], termsOf(termsWorld(world()))!, 'operator');
    expect(members.map(({ name, weight }) => [name, weight])).toEqual([
      ['flock-1', 0],
      ['c.0', 6],
    ]);
  });

  it('let reports count for our validators only, by their stakes', () => {
    const reports = new NetworkReports(charterOf(world({ keys: d })), new Map([[d.card.seats[0]!.peerId, 7]]));
    expect([...reports.validators].map(({ name, weight }) => [name, weight])).toEqual([['flock-0', 7]]);
  });
});

describe('the status of a Network', () => {
  const heard = { name: 'b', connected: 1, lastContact: 500_000, models: [] };

  it('counts an owner that has just been heard for the quorum, but not as connected, and names one that is silent', () => {
    const relayed = { name: 'c', connected: 0, lastContact: 490_000, models: [] };
    expect(statusOf(world({ owners: [heard, relayed], models: [agreedModel()] }))).toMatchObject({
      ready: 'yes',
      connected: '2/3',
    });
    const silent = { ...relayed, lastContact: 400_000, problem: 'the connection was refused' };
    const status = statusOf(world({ owners: [heard, silent], models: [agreedModel()] }));
    expect(status).toMatchObject({ ready: 'no: QuorumLost', connected: '2/3' });
    expect(status.owners?.[2]?.lastContact).toBe('2027-01-01T11:58:50Z');
    expect(findCondition({ status }, 'Connected')?.message).toContain('c: the connection was refused.');
  });

  it('has no problem with an owner that only dials out, as we do, while it is heard', () => {
    const owners = first.agreement.owners.map((one) =>
      one.owner === 'b' ? one : { ...one, seats: one.seats.map((seat) => ({ ...seat, addresses: [] })) },
    );
    const ofC = (lastContact: number, agreement: Agreement = { ...first.agreement, owners }, spec = {}) => {
      const said = { name: 'c', connected: 0, lastContact, problem: 'no connection', models: [] };
      const { indirect, problem } = ownersOf(world({ owners: [heard, said], spec }), agreement)[2]!.status;
      return { indirect, problem };
    };
    expect(ofC(490_000)).toEqual({ indirect: true });
    expect(ofC(400_000)).toEqual({ problem: expect.stringContaining('have to be connected to b') });
    expect(ofC(490_000, first.agreement)).toEqual({ problem: 'no connection' });
    expect(ofC(490_000, undefined, { blocked: ['c'] })).toEqual({ problem: 'no connection' });
  });

  it('keeps the results of an owner that has left, until its model is removed or it is back', () => {
    const models = first.agreement.models.map(({ name }) => ({ name, metrics: { accuracy: '0.5' } }));
    const owners = ['a', 'b', 'c'].map((name) => ({ name, weight: 1, seats: 1, connected: 1, models }));
    const without = { ...first.agreement, owners: first.agreement.owners.slice(0, 2) };
    const formerOwners = formerOwnersOf({ owners }, without);
    expect(formerOwners).toEqual([{ name: 'c', models }]);
    const later = { owners: owners.slice(0, 2), formerOwners };
    expect(formerOwnersOf(later, without)).toEqual(formerOwners);
    expect([formerOwnersOf(later, { ...without, models: [] }), formerOwnersOf(later, first.agreement)]).toEqual([
      [],
      [],
    ]);
  });

  it('shows competing successors', async () => {
    const list = [first, await signedBy(successor(), b), await signedBy(successor({ models: [] }), c)];
    expect(findCondition({ status: statusOf(world({ list })) }, 'Settled')?.reason).toBe('AgreementsConflict');
  });

  it('names the fix for a seat that has another key, is gone, or has no address', () => {
    expect(seatsCondition(world({ keys: d }))).toMatchObject({
      reason: 'SeatChanged',
      message: expect.stringContaining('propose'),
    });
    const seen = world({ spec: { seats: [{ node: 'flock-0', service: { type: 'LoadBalancer' } }] } });
    expect(seatsCondition({ ...seen, seats: [{ ...seen.seats[0]!, node: undefined }] }).reason).toBe('SeatMissing');
    expect([seatsCondition(seen).reason, cardOf(seen)]).toEqual(['AddressMissing', undefined]);
    const [created] = planJoint(seen) as unknown as [{ object: object }];
    const service = { ...created.object, status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } } } as never;
    expect(cardOf({ ...seen, seats: [{ ...seen.seats[0]!, service }] })?.seats[0]?.addresses).toEqual([
      '/ip4/192.0.2.1/tcp/4003',
    ]);
  });
});
