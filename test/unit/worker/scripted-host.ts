/** A host that speaks the real protocol, and repeats one task. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pino } from 'pino';
import { onTestFinished } from 'vitest';
import { systemClock } from '../../../src/lib/base/index.ts';
import type { Engine } from '../../../src/ml/learning/thread/engine.ts';
import { generateIdentity, workerInvitationText } from '../../../src/network/membership/index.ts';
import { listenForWorkers, setupDigest, type WorkerSession } from '../../../src/network/overlay/index.ts';
import { loraEngine } from '../ml/learning/lora/engines.ts';
import { runnerOf, taskOf } from '../ml/learning/rounds/hosts.ts';
import { invitationOf, type ServedBase, scratch, servedBase } from './fixtures.ts';

export interface ScriptedHost {
  /** The invitation. */
  readonly file: string;
  /** For a lender with a cache of its own. */
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly results: readonly Uint8Array[];
  /** Replays the last result. */
  verdict(): Promise<string>;
}

export async function scriptedHost(
  engine: Engine,
  changes: Partial<WorkerSession> = {},
  base?: ServedBase,
): Promise<ScriptedHost> {
  const { bytes, resultBytes } = engine.taskSetup();
  const digest = setupDigest({ bytes, base });
  const task = taskOf(engine);
  const results: Uint8Array[] = [];
  const session: WorkerSession = {
    names: { host: 'flock-0', model: 'digits' },
    next: async (setup) =>
      setup === digest
        ? { kind: 'task', id: 1, start: task.start, batches: task.batches, timeoutMs: 60_000 }
        : { kind: 'setup', digest, bytes, ...(base && { base: { cid: base.cid, pin: base.pin } }) },
    maxResultBytes: () => resultBytes,
    submit: async (result) => (results.push(result.bytes) === 1 ? 'probation' : 'accepted'),
    chunk: async (cid) => base!.blocks.get(`${cid}`)!,
    leave() {},
    ...changes,
  };
  const { key: identity, peerId } = await generateIdentity();
  const listener = await listenForWorkers({
    ...{ identity, listen: '/ip4/127.0.0.1/tcp/0', clock: systemClock, log: pino({ level: 'silent' }) },
    isInvited: () => true,
    join: () => session,
  });
  onTestFinished(async () => listener[Symbol.asyncDispose]());
  const folder = await scratch();
  const file = join(folder, 'laptop.json');
  const addresses = listener.addresses.map((address) => address.split('/p2p/')[0]!);
  await writeFile(file, workerInvitationText(await invitationOf({ addresses, hosts: [peerId] })));
  const files = base && { cid: base.cid, folder: base.source, cache: folder };
  return {
    ...{ file, results, env: { ...process.env, MURMURATION_CACHE: folder } },
    verdict: async () => (await runnerOf(engine, { base: files })).replay(task, results.at(-1)!).verdict,
  };
}

/** It trains an adapter of a tiny Llama. */
export async function adapterHost(changes: Partial<WorkerSession> = {}): Promise<ScriptedHost> {
  const engine = await loraEngine('llama', await scratch(), {});
  onTestFinished(() => engine.dispose());
  engine.update();
  return scriptedHost(engine, changes, await servedBase('llama'));
}
