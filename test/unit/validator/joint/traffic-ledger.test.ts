import { EventEmitter } from 'node:events';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Fastify from 'fastify';
import { Registry } from 'prom-client';
import { expect, it, onTestFinished } from 'vitest';
import { TRAFFIC_PATH, TrafficLedgers } from '../../../../src/api/index.ts';
import { realDisk } from '../../../../src/lib/disk/index.ts';
import type { Charter } from '../../../../src/network/membership/index.ts';
import { TrafficMeter } from '../../../../src/network/overlay/index.ts';
import { attachedWeights } from '../../../../src/validator/joint/attached-weights.ts';
import { buildTrafficLedger } from '../../../../src/validator/joint/traffic-ledger.ts';
import { ROUND_NOTES_PROTOCOL } from '../../../../src/validator/learn/loops/common-rounds/protocols.ts';
import { Problems } from '../../../../src/validator/problems.ts';
import { silent } from '../fixtures.ts';

const socket = (bytesWritten: number, bytesRead: number) =>
  Object.assign(new EventEmitter(), { bytesWritten, bytesRead });

function volume(): string {
  const folder = mkdtempSync(join(tmpdir(), 'traffic-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** One run of a seat that sends 100 bytes, of which 60 are weights. Returns what its route says at the end. */
async function run(stateDir: string, end: 'stop' | 'kill', { now = 0, id = 'one', isSeat = true } = {}) {
  const [traffic, until, registry] = [new TrafficMeter(), new AbortController(), new Registry()];
  const service = buildTrafficLedger({
    ...{ traffic, problems: new Problems(), log: silent, options: { stateDir }, metrics: { registry } },
    isSeat: () => isSeat,
    world: { disk: realDisk, now: () => now, sleep: async () => until.abort() },
  });
  await service.start?.();
  await service.onCharter?.({ joint: { id } } as Charter);
  if (isSeat) {
    traffic.account(id, 'south').addSocket(socket(100, 7));
    traffic.account(id, 'south').addContent('weights', 'sentBytes', 60);
  }
  const loop = service.loops?.[0]?.run(until.signal);
  if (!isSeat) until.abort();
  await loop;
  if (end === 'stop') await service.stop?.();
  const http = Fastify();
  service.routes?.(http);
  service.refreshMetrics?.();
  return { ...TrafficLedgers.parse((await http.inject(TRAFFIC_PATH)).json()), metrics: await registry.metrics() };
}

it('adds up runs, and counts those that were killed', async () => {
  const folder = volume();
  await run(folder, 'stop');
  await run(folder, 'kill', { now: 1000 });
  await run(folder, 'stop', { now: 2000 });
  const { ledgers, metrics } = await run(folder, 'stop', { now: 3000 });
  const entries = [
    { owner: 'south', kind: 'weights', sentBytes: 240, receivedBytes: 0 },
    { owner: 'south', kind: 'overhead', sentBytes: 160, receivedBytes: 28 },
  ];
  expect(ledgers).toEqual([{ id: 'one', since: '1970-01-01T00:00:00.000Z', uncleanStops: 1, entries }]);
  expect(metrics).toContain('murmuration_joint_bytes_total{owner="south",direction="sent"} 100');
});

it('keeps joint networks apart, and begins anew if the file is damaged', async () => {
  const folder = volume();
  writeFileSync(join(folder, 'traffic.json'), '{"ledgers": [');
  await run(folder, 'stop', { now: 1000 });
  const { ledgers } = await run(folder, 'stop', { now: 2000, id: 'two' });
  expect(ledgers.map(({ id, since, entries }) => [id, Date.parse(since), entries[0]?.sentBytes])).toEqual([
    ['one', 1000, 60],
    ['two', 2000, 60],
  ]);
});

it('writes nothing in a validator that is no seat', async () => {
  const folder = volume();
  await run(folder, 'stop', { isSeat: false });
  expect(readdirSync(folder)).toEqual([]);
});

it('counts the weights that travel with a note as weights', () => {
  const note = { author: 'a', signature: new Uint8Array(64), body: new Uint8Array(9), attached: new Uint8Array(5000) };
  const letter = ROUND_NOTES_PROTOCOL.request.encode({ model: 'uid', letter: { notes: [note], unreached: [] } });
  const traffic = new TrafficMeter(attachedWeights);
  const account = traffic.account('one', 'south');
  account.addSocket(socket(letter.length, 0));
  account.addContent('votes', 'sentBytes', letter.length);
  account.findWeights(ROUND_NOTES_PROTOCOL.id, 'sentBytes', letter);
  expect(traffic.entries('one').map(({ kind, sentBytes }) => [kind, sentBytes])).toEqual([
    ['weights', 5000],
    ['votes', letter.length - 5000],
  ]);
});
