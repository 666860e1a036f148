import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { run } from '../../../../src/cli/run.ts';
import { FakeApi } from '../fake-api.ts';
import { fakeIo } from '../fake-io.ts';

const gap = { id: 'ab'.repeat(8), message: 'Its volume is a copy of an earlier one.' };

async function confirm(stake: object, ...flags: readonly string[]) {
  const folder = await mkdtemp(join(tmpdir(), 'confirm-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const metadata = { name: 'flock-0', namespace: 'default', uid: 'u', resourceVersion: '1' };
  await using api = await FakeApi.start({
    'GET /apis/murmuration.dev/v1alpha1/namespaces/default/validatornodes/flock-0': {
      ...{ apiVersion: 'murmuration.dev/v1alpha1', kind: 'ValidatorNode', metadata },
      spec: { stake: { keySecretRef: { name: 'mine' } } },
      status: { stake: { publicKey: '02ab', reserved: true, ...stake } },
    },
    'PATCH /api/v1/namespaces/default/secrets/mine': { apiVersion: 'v1', kind: 'Secret', metadata },
  });
  const io = fakeIo({ env: { KUBECONFIG: await api.kubeconfig(folder) } });
  const code = await run(['key', 'confirm', 'flock-0', ...flags], io);
  const patches = api.asked.filter(({ method }) => method === 'PATCH').map(({ body }) => JSON.parse(body));
  return { code, patches, err: io.written.err() };
}

it('`murmur key confirm` says what is at risk, and writes the id of the gap into the Secret of the key', async () => {
  const { code, patches, err } = await confirm({ gap }, '--yes');
  expect([code, patches], err).toEqual([0, [{ data: { 'stake.confirmed': btoa(gap.id) } }]]);
  expect(err).toMatch(/copy of an earlier one.*can cost the whole deposit/s);
});

it('`murmur key confirm` changes nothing without a yes, or without a gap', async () => {
  expect(await confirm({ gap })).toMatchObject({ code: 2, patches: [], err: expect.stringContaining('add --yes') });
  expect(await confirm({}, '--yes')).toMatchObject({ code: 1, patches: [], err: expect.stringContaining('no gap') });
});
