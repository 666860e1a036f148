import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { TrainingSpec } from '../../../../../src/api/index.ts';
import type { Io } from '../../../../../src/cli/io.ts';
import { verifyClaim } from '../../../../../src/client/evidence/verify-claim.ts';
import { cidOfFiles } from '../../../../../src/ml/downloads/index.ts';
import type { EmbeddingKeeper, EmbeddingPlan } from '../../../../../src/ml/learning/index.ts';
import { CompiledModel } from '../../../../../src/ml/learning/runtime/compiled-model.ts';
import { createEngine, type Engine, type EngineOptions } from '../../../../../src/ml/learning/thread/engine.ts';
import { LoraModel } from '../../../../../src/ml/learning/thread/lora/lora-model.ts';
import { filesInFolder } from '../../../../../src/ml/pretrained/index.ts';
import { type AuditTerms, commitTo, type Opening } from '../../../../../src/network/audit/index.ts';
import { generateIdentity, parseIdentity } from '../../../../../src/network/membership/index.ts';
import { scratchFolder } from '../../graph/executors.ts';
import { wasm } from '../fleet.ts';
import { ticketsCsv } from '../head/tickets.ts';
import { jsonLines, modelFolder, TEXTS } from './engines.ts';

const cache = scratchFolder();
const identity = parseIdentity((await generateIdentity()).key);
const signal = new AbortController().signal;
const claimant = { validator: identity.peerId, run: 7 };

function filesOf(family: 'bert' | 'llama', pretrained: object, changes: { learning?: object; data?: object } = {}) {
  const isText = family === 'llama';
  const source = { claim: { claimName: 'data', path: isText ? 'rows.jsonl' : 'rows.csv' } };
  const spec = TrainingSpec.parse({
    ...(isText && { task: 'generation' }),
    architecture: { pretrained: { claim: { claimName: 'models' }, ...pretrained } },
    data: { source, ...(!isText && { text: ['text'] }), ...changes.data },
    learning: changes.learning ?? { audit: {}, batchSize: 2, localSteps: 2 },
  });
  return {
    model: { uid: 'uid', name: 'audited', probeSeed: 1, spec },
    data: isText ? jsonLines(TEXTS) : ticketsCsv(60),
    base: { cid: family as string, folder: modelFolder(family), cache },
  };
}

async function start(files: ReturnType<typeof filesOf>, options: Partial<EngineOptions> = {}): Promise<Engine> {
  const engine = await createEngine(wasm, {
    ...files,
    partition: { index: 0, of: 2 },
    audit: claimant,
    // A busy machine must not make an update look too slow.
    cpuMilliseconds: () => 0,
    ...options,
  });
  onTestFinished(() => engine.dispose());
  return engine;
}

function termsOf({ audit }: Engine): AuditTerms {
  if (audit === undefined || !('terms' in audit)) throw new Error(JSON.stringify(audit));
  return audit.terms;
}

/** Opens the last claim. @param before is called before the learner repeats the update */
function openLast(engine: Engine, before = () => {}): Opening {
  const claim = engine.takeClaims().at(-1)!;
  const head = { network: 'test/default', model: 'uid', generation: 1, stakeKey: `02${'a'.repeat(64)}`, run: 7 };
  const opened = commitTo([claim], { ...head, terms: termsOf(engine) }, identity).open(claim.counter)!;
  before();
  return { ...opened, state: engine.openClaim(claim)! };
}

const repeat = (auditor: Engine, { signed, claim, state }: Opening) =>
  auditor.repeat({ ...signed.commitment, claim, state });

/** What `murmur evidence verify --data --base` finds. */
async function offline({ model, data, base }: ReturnType<typeof filesOf>, opening: Opening): Promise<string> {
  const file = join(cache, model.spec.data.source.claim!.path);
  await writeFile(file, data);
  const io = { env: {}, folder: cache, signal } as Io;
  return (await verifyClaim({ v: 1, reason: 'FalseClaim', opening, model }, { data: file, base: base.folder }, io))
    .finding;
}

describe.each([
  { name: 'a head', files: filesOf('bert', {}), trained: CompiledModel },
  {
    name: 'an adapter of an encoder',
    files: filesOf('bert', { lora: { rank: 2 } }),
    trained: LoraModel,
  },
  {
    name: 'an adapter of a decoder',
    files: filesOf(
      'llama',
      { lora: { rank: 2 } },
      {
        learning: {
          audit: {},
          gradientAccumulationSteps: 2,
          epochs: 3,
          optimizer: { warmupSteps: 2, schedule: 'cosine' },
        },
      },
    ),
    trained: LoraModel,
  },
])('an update of $name', ({ files: { base, ...rest }, trained }) => {
  it('is right for a validator that knows another fleet, and wrong without one of its steps', async () => {
    const cid = await cidOfFiles(base.folder, await filesInFolder(base.folder, 'base'), signal);
    const files = { ...rest, base: { ...base, cid } };
    const honest = await start(files);
    // The rate of an adapter grows with the fleet.
    const auditor = await start(files, { partition: { index: 2, of: 3 }, audit: { validator: 'other', run: 1 } });
    expect(honest.backend).toBe('wasm');
    for (const engine of [honest, auditor]) engine.update();
    // The first updates of an adapter move few weights, and must not look worthless.
    for (const claim of honest.takeClaims()) {
      const update = { ...claimant, terms: termsOf(honest), claim, state: honest.openClaim(claim)! };
      expect(auditor.repeat(update)).toMatchObject({ verdict: 'right', isChanged: true });
    }
    honest.update();
    const opening = openLast(honest);
    expect(repeat(auditor, opening)).toMatchObject({ verdict: 'right', isChanged: true });
    expect(await offline(files, opening)).toBe('refuted');

    const step = vi.spyOn(trained.prototype, 'step');
    onTestFinished(() => step.mockRestore());
    const skip = () => void step.mockReturnValueOnce(0);
    skip();
    honest.update();
    const skipped = openLast(honest, skip);
    expect(repeat(auditor, skipped)).toEqual({ verdict: 'wrong', what: 'the update gives other weights' });
    expect(await offline(files, skipped)).toBe('proven');
  });
});

describe('the embeddings of an audited head', () => {
  /** Keeps parts in memory, and has no other validator. */
  function keeper(kept: Map<string, Uint8Array>) {
    const plans: EmbeddingPlan[] = [];
    const embeddings: EmbeddingKeeper = {
      begin: async (plan) => void plans.push(plan),
      next: async () => undefined,
      refuse: async () => undefined,
      read: async (key) => kept.get(key),
      write: async (key, bytes) => void kept.set(key, bytes),
    };
    return { embeddings, plans };
  }

  it('come neither from other validators nor from a cache that another runtime has filled', async () => {
    const kept = new Map<string, Uint8Array>();
    const { embeddings, plans } = keeper(kept);
    const inherited = { embeddings, split: 'position' } as const;
    await start(filesOf('bert', {}, { learning: {} }), inherited);
    // Earlier releases have kept and exchanged the part under this key.
    expect([...kept.keys()]).toEqual(['bb2c5a6f96d2004ab23fbe856b5f83904e443f9a7e46c9ffc8c1baa5c8e47a34']);
    const files = filesOf('bert', {});
    const [first, cached] = [await start(files, inherited), await start(files, inherited)];
    expect([plans[1]!.shared, kept.size]).toEqual([[], 2]);
    expect(cached.audit).toEqual(first.audit);
    expect((await start(files)).audit).toEqual(first.audit);
  });

  it('make the model unaudited if they have 8-bit weights', async () => {
    const { audit } = await start(filesOf('bert', { quantize: 'int8' }));
    expect(audit).toMatchObject({
      unaudited: { reason: 'InexactModel', message: expect.stringContaining('quantize') },
    });
  });
});

it('an adapter on private rows keeps onnxruntime', async () => {
  const files = filesOf('llama', { lora: { rank: 2 } }, { data: { partition: 'own' } });
  const { audit, backend } = await start(files, { ownData: files.data });
  expect({ audit, backend }).toMatchObject({ audit: { unaudited: { reason: 'PrivateRows' } }, backend: 'onnxruntime' });
});
