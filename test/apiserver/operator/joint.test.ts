import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { AGREEMENTS_FILE, API_VERSION, LABELS } from '../../../src/api/index.ts';
import { ConfigMap, Pod, Service } from '../../../src/lib/kube/index.ts';
import {
  AGREEMENTS_PROTOCOL,
  type Agreement,
  agreementDigest,
  type Card,
  decodeAgreements,
  encodeAgreements,
  quorumOf,
  votingSetOfAgreement,
} from '../../../src/network/joint/index.ts';
import type { Charter } from '../../../src/network/membership/index.ts';
import { Model, Network } from '../../../src/operator/kinds.ts';
import { agreementOf, DIGITS, signedBy, type TestOwner, testOwner } from '../../unit/operator/joint/other-owners.ts';
import { fleet, has, model, type Stage, setStage } from './stage.ts';

// The tests follow one network through its life, so each needs those before it.
let stage: Stage;
let other: TestOwner;
let card: Card;
let first: Agreement;
let podUid: string | undefined;
/** What the other owner's operator has given to its seat, and what ours has sent. */
let inbox = '';
const sent: string[] = [];

const overlay = () => stage.overlays.of(`${stage.namespace}/default`);
const seats = [{ node: 'flock-0', address: 'a.example:30403', service: { type: 'NodePort' } }];
let spec: object = { owner: 'a', seats };
const change = (more: object): Promise<void> => {
  spec = { ...spec, ...more };
  return stage.apply({ apiVersion: API_VERSION, kind: 'Network', metadata: { name: 'default' }, spec });
};
const networkWhen = (what: string, check: (network: Network) => unknown): Promise<Network> =>
  stage.until(what, async () => {
    const found = await stage.get(Network, 'default');
    return found !== undefined && Boolean(check(found)) && found;
  });
const charterWhen = (what: string, check: (charter: Charter) => unknown): Promise<Charter> =>
  stage.until(what, async () => {
    const charter = overlay()?.charter;
    return charter !== undefined && Boolean(check(charter)) && charter;
  });

beforeAll(async () => {
  [stage, other] = await Promise.all([setStage(), testOwner('b', 2)]);
  stage.kubelet.onRunning = ({ metadata }) => {
    const scripted = overlay();
    if (scripted === undefined) return;
    scripted.answer = (bytes) => {
      sent.push(new TextDecoder().decode(AGREEMENTS_PROTOCOL.request.decode(bytes).record));
      return AGREEMENTS_PROTOCOL.reply.encode({ records: [new TextEncoder().encode(inbox)] });
    };
    const owners = [
      { name: 'b', connected: 2, lastContact: Date.now(), models: [{ uid: DIGITS.uid, metrics: { accuracy: 0.9 } }] },
    ];
    scripted.report(metadata.name, { owners, mail: String(inbox.length) });
  };
  await stage.apply(fleet('flock', 2, { stake: { amount: 7 } }));
  await stage.apply(model('private'));
  await change({});
});
afterAll(() => stage.end());

describe('a joint network', () => {
  it('shows our card, and exposes only the joint port of the seat', async () => {
    const { status } = await networkWhen('it has a card', (one) => one.status?.card);
    card = status!.card!;
    expect(card).toMatchObject({ owner: 'a', seats: [{ addresses: ['/dns/a.example/tcp/30403'] }] });
    expect(status?.ready).toBe('no: NoAgreement');
    const service = await stage.get(Service, 'flock-0-seat');
    expect(service?.spec).toMatchObject({ type: 'NodePort', ports: [{ port: 4003, targetPort: 4003 }] });
    podUid = await stage.until('the pod is labelled', async () => {
      const pod = await stage.get(Pod, 'flock-0');
      return pod?.metadata.labels?.[LABELS.exposedSeat] === 'true' && pod.metadata.uid;
    });
  });

  it('signs an approved agreement, creates its Model, and writes a joint charter without other Models', async () => {
    first = agreementOf([card, other.card]);
    const id = agreementDigest(first);
    await change({ agreements: encodeAgreements([await signedBy(first, other)]), approved: [id] });
    const charter = await charterWhen(
      'it is joint',
      (one) => one.joint && one.placements.length === 2 && one.members.length === 5,
    );
    const { digest } = votingSetOfAgreement(first);
    expect(charter.joint).toEqual({ id, owner: 'a', number: 1, blocked: [] });
    expect(charter.members.map(({ name, owner, weight }) => [name, owner, weight])).toEqual([
      ['operator', undefined, 0],
      ['flock-0', 'a', 6],
      ['flock-1', undefined, 0],
      ['b.0', 'b', 3],
      ['b.1', 'b', 3],
    ]);
    expect(charter.models).toMatchObject([
      { uid: DIGITS.uid, voting: [{ from: 0, set: digest }], spec: { versions: { quorum: quorumOf(first) } } },
    ]);
    expect((await stage.get(ConfigMap, 'default-charter'))?.binaryData).toHaveProperty(`set-${digest}`);
    await stage.until('the other Model says why', async () =>
      has((await stage.get(Model, 'private'))!, 'Ready', 'False', 'NotInAgreement'),
    );
  });

  it('shows the owners as our seat reports them', async () => {
    const { status } = await networkWhen('it is ready', (one) => has(one, 'Ready', 'True'));
    expect(status?.connected).toBe('2/2');
    expect(status?.owners?.[1]).toMatchObject({
      name: 'b',
      connected: 2,
      models: [{ name: 'digits', metrics: { accuracy: '0.9' } }],
    });
    const metrics = await (await fetch(`http://${stage.operator.metricsAddress}/metrics`)).text();
    expect(metrics).toMatch(/^murmuration_owner_reachable_bool\{.*owner="b"\} 1$/m);
  });

  it('keeps the local fields of a Model, and reverts changes of agreed ones', async () => {
    const { spec: agreed } = (await stage.get(Model, 'digits'))!;
    await stage.client.patch(Model, stage.key('digits'), { spec: { versions: { keep: 9, everyAge: 7 } } });
    const { spec: reverted } = await stage.until('it is reverted', async () => {
      const found = await stage.get(Model, 'digits');
      return found?.spec.versions.everyAge !== 7 && found;
    });
    expect(reverted).toEqual({ ...agreed, versions: { ...agreed.versions, keep: 9 } });
    const charter = await charterWhen('it has the local field', ({ models }) => models[0]?.spec.versions.keep === 9);
    expect(charter.models[0]?.spec.versions.everyAge).toBe(500);
  });

  it('gets a successor from its seat, signs it only once it is approved, and sends the signature back', async () => {
    const models = [DIGITS, { ...DIGITS, uid: 'agreed-more', name: 'more' }];
    const second = agreementOf([card, other.card], { number: 2, predecessor: agreementDigest(first), models });
    inbox = encodeAgreements([await signedBy(second, other)]);
    const { status } = await networkWhen('it is pending', (one) => one.status?.pendingCount === 1);
    expect(status?.pending).toMatchObject([{ number: 2, signedBy: ['b'], missing: ['a'] }]);
    await change({ approved: [agreementDigest(first), agreementDigest(second)] });
    await charterWhen('it has both models', (one) => one.joint?.number === 2 && one.models.length === 2);
    const record = (await stage.get(ConfigMap, 'default-agreements'))?.data?.[AGREEMENTS_FILE] ?? '';
    expect(decodeAgreements(record)[1]?.signatures).toHaveProperty(card.authority);
    await stage.until('the seat has the record', async () => sent.at(-1) === record);
  });

  it('keeps its models and pods when the Network is deleted, and connects to no other owner', async () => {
    await stage.client.delete(Network, stage.key('default'));
    const charter = await charterWhen('all are blocked', ({ joint }) => joint?.blocked.length === 1);
    expect(charter.models.map(({ uid }) => uid)).toEqual([DIGITS.uid, 'agreed-more']);
    const pod = await stage.until('the label is gone', async () => {
      const found = await stage.get(Pod, 'flock-0');
      return found?.metadata.labels?.[LABELS.exposedSeat] === undefined && found;
    });
    expect(pod.metadata.uid).toBe(podUid);
  });

  it('is an ordinary network again once its Models are deleted', async () => {
    for (const name of ['digits', 'more']) await stage.client.delete(Model, stage.key(name));
    const charter = await charterWhen('it is not joint', ({ joint }) => joint === undefined);
    expect(charter.models.map(({ name }) => name)).toEqual(['private']);
    expect(charter.members.map(({ weight }) => weight)).toEqual([0, 7, 7]);
  });
});
