import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { API_VERSION, type Condition, Network } from '../../../../src/api/index.ts';
import { readFleets } from '../../../../src/cli/fleet/read.ts';
import { fleetState } from '../../../../src/cli/fleet/state.ts';
import { fleetText } from '../../../../src/cli/render/fleet.ts';
import { loadKubeConfig } from '../../../../src/client/cluster/find-kubeconfig.ts';
import { Client } from '../../../../src/lib/kube/index.ts';
import { viewOf } from '../../../../src/ui/view.ts';
import { FakeApi } from '../fake-api.ts';
import { condition, now, readyNode } from './objects.ts';

const listedWith = (conditions: readonly Condition[], status: object = {}) => ({
  ...{ fleets: [], models: [], shards: [], nodes: [readyNode('flock-0')] },
  networks: [
    Network.parse({
      ...{ apiVersion: API_VERSION, kind: 'Network', metadata: { name: 'default', namespace: 'default' } },
      spec: { owner: 'north', seats: [{ node: 'flock-0' }] },
      status: { conditions, ...status },
    }),
  ],
});
const reasonsOf = (...conditions: readonly Condition[]) =>
  fleetState(listedWith(conditions), now).problems.map(({ kind, reason }) => `${kind} ${reason}`);

const ownerOf = (name: string, connected: number) => ({ name, weight: 1, seats: 1, models: [], connected });

describe('a Network in the state of a namespace', () => {
  it('has a line with its agreement and owners', () => {
    const owners = [ownerOf('north', 1), ownerOf('south', 1), ownerOf('west', 0)];
    const status = { agreement: { id: 'a', number: 2, digest: 'b' }, owners, pendingCount: 1 };
    expect(fleetText(fleetState(listedWith([], status), now), 200)).toContain(
      'Network default: agreement 2, 2/3 owners connected, 1 agreement pending. See: murmur network status default',
    );
  });

  it.each([
    ['nothing of one that is there', { connected: 1 }, 20, ''],
    ['nothing of one that is heard through others', { connected: 0, indirect: true }, 20, ''],
    ['one whose connection is lost', { connected: 0 }, 20, ' (last heard from south 20 s ago)'],
    ['one that is connected in an old status', { connected: 1 }, 300, ' (last heard from south 5 min ago)'],
  ])('counts only the owners that are there, and says %s', (_, fields, seconds, remark) => {
    const lastContact = new Date(now - 1000 * seconds).toISOString();
    const owners = [ownerOf('north', 1), ownerOf('west', 1), { ...ownerOf('south', 0), lastContact, ...fields }];
    const status = { agreement: { id: 'a', number: 2, digest: 'b' }, connected: '3/3', owners };
    expect(fleetText(fleetState(listedWith([], status), now), 200)).toContain(
      `Network default: agreement 2, ${remark === '' ? 3 : 2}/3 owners connected${remark}. See: murmur network status default`,
    );
  });

  it('is no problem while it waits for its first agreement, and the page asks for no Model', () => {
    const waiting = ['Ready', 'Agreed', 'Settled'].map((type) => condition(type, 'False', 'WaitingForSignatures'));
    expect(reasonsOf(...waiting)).toEqual([]);
    expect(viewOf(listedWith(waiting), [], now).verdict?.title).toBe('No agreement with other owners is in force.');
  });

  it('is a problem once an owner has been missing for a minute, however long it has not been ready', () => {
    const missingFor = (seconds: number) =>
      reasonsOf(
        condition('Ready', 'False', 'QuorumLost', 3600),
        condition('Connected', 'False', 'OwnerUnreachable', seconds),
        condition('QuorumReachable', 'False', 'QuorumLost', seconds),
      );
    expect([missingFor(5), missingFor(61)]).toEqual([[], ['Network OwnerUnreachable', 'Network QuorumLost']]);
  });

  it('names a problem once, although several conditions have it', () => {
    const [agreed, stalled] = [
      condition('Agreed', 'False', 'AgreementRefused'),
      condition('Stalled', 'True', 'AgreementRefused'),
    ];
    expect(reasonsOf(agreed, stalled)).toEqual(['Network AgreementRefused']);
  });

  it.each([404, 403])('is left out if the API server answers %i', async (code) => {
    const path = `GET /apis/${API_VERSION}/namespaces/default`;
    const lists = ['validatorfleets', 'validatornodes', 'models', 'modelshards'].map((plural) => [
      `${path}/${plural}`,
      { metadata: { resourceVersion: '1' }, items: [] },
    ]);
    await using api = await FakeApi.start({ ...Object.fromEntries(lists), [`${path}/networks`]: code });
    const folder = await mkdtemp(join(tmpdir(), 'murmur-networks-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const client = Client.from(await loadKubeConfig({ kubeconfig: await api.kubeconfig(folder) }, { env: {}, folder }));
    onTestFinished(() => client.close());
    const state = await readFleets(
      { client, namespace: 'default', where: '' },
      () => now,
      new AbortController().signal,
    );
    expect(state).toEqual({ verdict: 'empty', models: [], fleets: [], validators: [], problems: [] });
  });
});
