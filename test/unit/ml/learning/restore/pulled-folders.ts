import { createHash } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { TrainingSpec } from '../../../../../src/api/index.ts';
import { PulledFolder } from '../../../../../src/client/pull/folder.ts';
import { chooseFormat, type Format, formatFiles } from '../../../../../src/client/pull/formats.ts';
import type { FetchLike } from '../../../../../src/ml/data/index.ts';
import {
  describeModel,
  loadStart,
  MANIFEST_FILE,
  type ModelDescription,
} from '../../../../../src/ml/learning/index.ts';
import { createEngine, type Engine, type EngineOptions } from '../../../../../src/ml/learning/thread/engine.ts';
import { buildVersion, cidOf } from '../../../../../src/network/chunks/index.ts';
import { trainingRunOf } from '../../../../../src/validator/learn/run/training-run.ts';
import { scratch } from '../../data/read-data.ts';
import { wasm } from '../fleet.ts';
import { modelFolder } from '../lora/engines.ts';

/** A Model's spec, and the files that it reads. */
export interface Case {
  readonly file: Uint8Array;
  readonly task?: string;
  readonly architecture?: object;
  readonly data?: object;
  readonly learning?: object;
  readonly serving?: object;
  /** The tiny pretrained model, and further fields of `architecture.pretrained`. */
  readonly encoder?: 'bert' | 'vit' | 'llama' | 'qwen2';
  readonly pretrained?: object;
  readonly options?: Partial<EngineOptions>;
}

export interface Running {
  readonly engine: Engine;
  readonly spec: TrainingSpec;
  readonly description: ModelDescription;
  readonly base: string | undefined;
}

/** Files by their names. */
export type Folder = Readonly<Record<string, Uint8Array>>;

export async function started(
  { file, encoder, pretrained, options, ...written }: Case,
  uid = 'first',
): Promise<Running> {
  const spec = TrainingSpec.parse({
    ...written,
    architecture: { ...(encoder && { pretrained: { hub: 'tiny/model', ...pretrained } }), ...written.architecture },
    data: { source: { configMap: { name: 'rows' } }, split: { testRows: 6 }, ...written.data },
  });
  const base = encoder && { cid: String(cidOf(Buffer.from(encoder))), folder: modelFolder(encoder), cache: scratch };
  const model = { uid, name: 'loans', spec, probeSeed: 7 };
  const engine = await createEngine(wasm, { model, partition: { index: 0, of: 1 }, data: file, base, ...options });
  onTestFinished(() => engine.dispose());
  return { engine, spec, description: describeModel(spec, engine.input), base: base?.cid };
}

export function train(running: Running, updates = 10): Running {
  for (let i = 0; i < updates; i++) running.engine.update();
  return running;
}

/** The folder that `murmur pull` writes for the present weights, without the record of its checks. */
export async function pull({ engine, spec, description, base }: Running, format?: Format): Promise<Folder> {
  const provenance = { ...trainingRunOf(spec, engine.input, 'a'.repeat(64), base), updates: engine.age };
  const built = buildVersion({
    model: 'first',
    network: 'default',
    ...engine.snapshot(),
    chunkBytes: 1024,
    provenance,
  });
  const parent = await mkdtemp(join(tmpdir(), 'pulled-'));
  onTestFinished(() => rm(parent, { recursive: true }));
  const [out, version] = [join(parent, 'loans'), String(built.cid)];
  const folder = await PulledFolder.open(out, version, built.manifest);
  for (const [index, { bytes }] of built.chunks.entries()) await folder.write(index, bytes);
  const exported = { ...built, version, description, release: 'test', model: { name: 'loans', spec } };
  const files: Record<string, Uint8Array> = { [MANIFEST_FILE]: built.manifestBlock };
  for (const { name, content } of await formatFiles(chooseFormat('loans', spec, format), exported, folder.part))
    files[name] = Buffer.from(content as string);
  for (const name of await readdir(folder.part)) files[name] = await readFile(join(folder.part, name));
  return files;
}

/** Starts another Model with the spec of a case, and `architecture.from` in place of its architecture. */
export async function restore(folder: Folder, given: Case, file = MANIFEST_FILE): Promise<Running> {
  const weights = file === 'model.json' ? Object.keys(folder).filter((name) => name.endsWith('.bin')) : [];
  const bytes = Buffer.concat([file, ...weights.sort()].flatMap((name) => folder[name] ?? []));
  const from = { url: `https://models.test/${file}`, sha256: createHash('sha256').update(bytes).digest('hex') };
  const start = await loadStart(from, { fetch: serving(folder) });
  return started({ ...given, architecture: { from }, options: { start, ...given.options } }, 'restored');
}

export const serving =
  (folder: Folder): FetchLike =>
  async (url) => {
    const file = folder[basename(url)];
    return new Response(file && Buffer.from(file), { status: file === undefined ? 404 : 200 });
  };
