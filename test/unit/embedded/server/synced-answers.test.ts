import { once } from 'node:events';
import { request } from 'undici';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { StatusError } from '../../../../src/embedded/status-error.ts';
import { standInServer, TOKEN } from './fakes.ts';

const PODS = '/api/v1/namespaces/default/pods';
let api: Awaited<ReturnType<typeof standInServer>>;
let syncs: number;

beforeEach(async () => {
  api = await standInServer();
  syncs = 0;
  api.objects.isSynced = () => false;
  api.objects.sync = () => {
    syncs += 1;
  };
});
afterEach(() => api.close());

it('writes, reads and refusals are answered after a sync', async () => {
  const pod = { metadata: { name: 'one' } };
  expect([(await api.call('POST', PODS, pod)).code, syncs]).toEqual([201, 1]);
  expect([(await api.call('GET', `${PODS}/one`)).code, syncs]).toEqual([200, 2]);
  expect([(await api.call('POST', PODS, pod)).code, syncs]).toEqual([409, 3]);
});

it('a write is not acknowledged if the sync fails', async () => {
  api.objects.sync = () => {
    throw new StatusError(500, 'InternalError', 'could not write');
  };
  expect(await api.call('POST', PODS, { metadata: { name: 'one' } })).toMatchObject({
    code: 500,
    json: { kind: 'Status', message: 'could not write' },
  });
});

it('a watch shows a change after a sync', async () => {
  const { body } = await request(`${api.server.url}${PODS}?watch=true`, {
    dispatcher: api.dispatcher,
    headers: { authorization: `Bearer ${TOKEN}` },
  });
  api.objects.emit({ type: 'ADDED', object: { metadata: { name: 'one' } } });
  await once(
    body.on('error', () => undefined),
    'data',
  );
  expect(syncs).toBe(1);
});
