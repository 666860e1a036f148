import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { samplesOf } from '../../../../src/cli/peers/read-metrics.ts';
import { run } from '../../../../src/cli/run.ts';
import { createValidatorMetrics } from '../../../../src/validator/context/metrics.ts';
import { FakeApi } from '../fake-api.ts';
import { fakeIo } from '../fake-io.ts';
import { readyNode } from '../fleet/objects.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'cli-peers-'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

/** Metrics as a validator writes them. */
async function metrics(): Promise<string> {
  const made = createValidatorMetrics();
  made.reputation.set({ peer: 'flock-1', part: 'score' }, 0.93);
  made.reputation.set({ peer: 'flock-1', part: 'storage' }, 1);
  made.exchanges.inc({ model: 'digits', direction: 'out', outcome: 'ok' }, 120);
  made.exchanges.inc({ model: 'digits', direction: 'in', outcome: 'refused' }, 5);
  made.exchangeBytes.inc({ model: 'digits', direction: 'out' }, 4096);
  return made.registry.metrics();
}

async function peers(...words: readonly string[]) {
  const nodes = ['flock-0', 'flock-1', 'flock-2'].map((name) => readyNode(name, { peerId: `id-of-${name}` }));
  const proxy = 'GET /api/v1/namespaces/default/pods/flock-0:8080/proxy';
  await using api = await FakeApi.start({
    'GET /apis/murmuration.dev/v1alpha1/namespaces/default/validatornodes': { items: nodes },
    [`${proxy}/status`]: { peerId: 'id-of-flock-0', peers: ['id-of-flock-1', 'id-of-a-user'] },
    [`${proxy}/metrics`]: await metrics(),
  });
  const io = fakeIo({ folder, env: { HOME: folder } });
  const code = await run(['peers', ...words, '--kubeconfig', await api.kubeconfig(folder)], io);
  return { code, out: io.written.out(), err: io.written.err() };
}

describe('murmur peers', () => {
  it('shows connections, reputations and exchanged models', async () => {
    const { out } = await peers('flock-0');
    expect(out).toBe(`PEER          CONNECTED  REPUTATION  STORAGE  LEARNING  ANSWERS
flock-1       yes        0.930       1.000    -         -
flock-2       no         -           -        -         -
id-of-a-user  yes        -           -        -         -

MODEL   SENT  FAILED  MERGED  REFUSED  BYTES SENT  BYTES RECEIVED
digits  120   0       0       5        4.00 KiB    0 B
`);
  });

  it('prints the same as JSON', async () => {
    expect(JSON.parse((await peers('flock-0', '-o', 'json')).out)).toMatchObject({
      kind: 'ValidatorPeers',
      validator: 'flock-0',
      peers: [{ name: 'flock-1', connected: true, reputation: { score: 0.93 } }, { connected: false }, {}],
      exchanges: [{ model: 'digits', sent: 120, refused: 5, sentBytes: 4096 }],
    });
  });

  it('names the validators that there are, and one that does not answer', async () => {
    expect(await peers('flock-7')).toMatchObject({ code: 2, err: expect.stringContaining('flock-0, flock-1') });
    expect(await peers('flock-1')).toMatchObject({ code: 1, err: expect.stringContaining('flock-1: 404') });
  });
});

describe('a sample of metrics', () => {
  it('can have any text in its labels', () => {
    expect(samplesOf('a{x="1,}",y="a\\"b\\\\c"} 2\nab 3\n# a 4', 'a')).toEqual([
      { labels: { x: '1,}', y: 'a"b\\c' }, value: 2 },
    ]);
  });
});
