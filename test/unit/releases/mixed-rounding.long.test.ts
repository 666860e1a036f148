/** Release 0.5.0 merges rounded weights as they are, and rounds every number. Its validators and ours must still work together. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { realDisk } from '../../../src/lib/disk/index.ts';
import * as backend from '../../../src/ml/learning/runtime/tensorflow/backend.ts';
import * as engine from '../../../src/ml/learning/thread/engine.ts';
import type { Requester } from '../../../src/network/protocol/index.ts';
import * as difference from '../../../src/validator/learn/loops/code-rounds/round-difference.ts';
import * as transfer from '../../../src/validator/learn/loops/code-rounds/round-transfer.ts';
import * as files from '../../../src/validator/learn/loops/round-files.ts';
import { ROUND_PROTOCOL } from '../../../src/validator/member-protocols.ts';
import { auditedSpec, tableOf } from '../../fault/audits/machine.ts';
import { SPECS } from '../../fault/audits/specs.ts';
import { scratchFolder } from '../ml/graph/executors.ts';
import { hasHistory, unpack } from './sources.ts';

const scratch = scratchFolder();
const OURS = { ...backend, ...engine, ...difference, ...files, ...transfer };
type Modules = typeof OURS;

async function loadReleased(): Promise<Modules> {
  const source = await unpack('0.5.0', join(scratch, 'released'));
  const paths = [
    'ml/learning/runtime/tensorflow/backend.ts',
    'ml/learning/thread/engine.ts',
    ...['difference', 'files', 'transfer'].map((name) => `validator/learn/rounds/round-${name}.ts`),
  ];
  return Object.assign({}, ...paths.map((path) => createRequire(import.meta.url)(join(source, path))));
}
let loading: Promise<Modules> | undefined;
const released = (): Promise<Modules> => (loading ??= loadReleased());

describe.runIf(hasHistory())('a validator of 0.5.0 and one of this checkout', () => {
  function engineOf(modules: Modules, index: number, title: string): Promise<engine.Engine> {
    return modules.createEngine(() => modules.loadBackend('wasm', () => undefined), {
      model: { uid: 'uid-1', name: 'rows', spec: auditedSpec(SPECS[title]), probeSeed: 7 },
      audit: { validator: String(index), run: 1 },
      partition: { index, of: 2 },
      data: tableOf(1),
    });
  }

  it.each([
    ['momentum and int8', 1],
    ['momentum and int8', 100],
    ['Adam and parts', 1],
    ['dropout in TensorFlow.js', 1],
    ['outer', 1],
  ])('merge and audit each other with %s, and a weight of %i', async (title, outlier) => {
    const engines = [await engineOf(await released(), 0, title), await engineOf(OURS, 1, title)];
    const first = engines[0]!.snapshot();
    first.tensors[0]!.data[0] = -outlier;
    for (const one of engines) one.load(first);
    const sizes = [0, 0];
    for (let turn = 0; turn < 12; turn++) {
      const index = turn % 2;
      const [sender, auditor] = [engines[index]!, engines[1 - index]!];
      sender.update();
      const message = sender.message()!;
      sizes[index] = message.length;
      expect(auditor.merge(message).distance).toBeLessThan(1);
      if (sender.audit === undefined || !('terms' in sender.audit)) throw new Error('The model is not audited.');
      const [claim, committed] = [
        sender.takeClaims()[0]!,
        { validator: String(index), run: 1, terms: sender.audit.terms },
      ];
      expect(auditor.repeat({ ...committed, claim, state: sender.openClaim(claim, committed)! })).toMatchObject({
        verdict: 'right',
      });
    }
    expect(sizes[1]! > 2 * sizes[0]!, 'ours sends floats').toBe(outlier > 1);
    for (const one of engines) one.dispose();
  });

  it.each([
    ['0.5.0', 'as a difference'],
    ['this checkout', 'whole'],
  ])('pass on a round of code from %s, %s', async (from, form) => {
    const [sender, receiver] = from === '0.5.0' ? [await released(), OURS] : [OURS, await released()];
    // The last number stands for a trailer of no bytes.
    const frameOf = (large: number, small: number): Uint8Array =>
      new Uint8Array(Float32Array.of(large, small, ...new Float32Array(200)).buffer);
    const [base, bytes] = [frameOf(4e9, 0.1), frameOf(5e9, 0.2)];
    const frames: files.Frame[] = [];
    const arrivals = new receiver.RoundArrivals(
      new receiver.RoundFiles(scratch, realDisk),
      1024,
      (_, frame) => frames.push(frame) > 0,
    );
    const network: Requester = {
      request: async (_peer, _protocol, part) =>
        ROUND_PROTOCOL.reply.encode(await arrivals.receivePart('peer', ROUND_PROTOCOL.request.decode(part))),
    };
    const send = (message: Parameters<Modules['sendRound']>[2]['message']): Promise<number> =>
      sender.sendRound(network, 'peer', { model: 'uid-1', message }, new AbortController().signal);
    await send({ age: 1, bytes: base, isBase: true });
    const rounded = await sender.differenceOf(bytes, base, new sender.RoundFiles(scratch, realDisk), 1);
    const sent = await send({ age: 2, bytes, difference: { bytes: rounded, base } });
    expect(sent).toBe((form === 'whole' ? bytes : rounded).byteLength);
    expect(await files.readFrame(frames[1]!)).toEqual(bytes);
  });
});
