import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { ModelSpec } from '../../src/api/index.ts';
import { seeded } from '../../src/lib/base/index.ts';
import type { NamedTensor } from '../../src/lib/codec/index.ts';
import { elementsOf } from '../../src/ml/graph/index.ts';
import { PIECE_TOKENS, tokenize } from '../../src/ml/learning/thread/lora/sequences.ts';
import type { TrainingPass, TrainingResult } from '../../src/ml/pipeline/index.ts';
import {
  decoderNetwork,
  loadAdapterSession,
  openCheckpoint,
  openDecoder,
  pipelineSession,
} from '../../src/ml/pretrained/index.ts';
import { Staged } from '../../test/unit/ml/pipeline/holders.ts';
import { row } from '../figures.ts';
import type { Fleet } from '../learning/processes/fleet.ts';
import { monotonicMs } from '../learning/processes/messages.ts';
import { CpuQuota } from '../models/cpu-quota.ts';
import { loadOptions, viewsOf } from '../models/executor.ts';
import { LORA, rowsOf, specOf } from '../models/language-task.ts';
import { reportedByAll } from '../models/stage.ts';
import { ONE_EACH, type Result, type Setting, STAGES, startStaged, startWhole, validatorOf } from './setting.ts';

const BATCH_SIZE = 4 * STAGES;
/** About 70 tokens, so that each row is a micro-batch. */
const ROW_CHARACTERS = 300;
const HELD_OUT_ROWS = 8;
const GRADIENT_ROWS = 3;
/** Validators need rows for their evaluation, which is not measured. */
const SHARED_ROWS = 20;

/** Rows of English text: the decision records. */
function rows(): readonly string[] {
  const folder = join(import.meta.dirname, '../../docs/adr');
  const pages = readdirSync(folder).filter((name) => /^\d/.test(name));
  const text = pages.toSorted().map((name) => readFileSync(join(folder, name), 'utf8'));
  return rowsOf(text.join('\n\n')).map((one) => one.slice(0, ROW_CHARACTERS));
}

/** The whole model in this process. */
async function openWhole({ base, folder }: Setting) {
  const model = await openDecoder(await openCheckpoint(base));
  const network = decoderNetwork(model, LORA);
  const options = await loadOptions('onnxruntime', folder(), availableParallelism());
  const session = await loadAdapterSession(network, PIECE_TOKENS, options);
  const length = network.parameters.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  return {
    ...{ model, network, options, session },
    adapterOf: (value: () => number) => viewsOf(Float32Array.from({ length }, value), network.parameters),
    sequencesOf: (texts: readonly string[]) =>
      texts.flatMap((completion, at) => tokenize(model, { row: at, prompt: '', completion }).sequences),
    [Symbol.dispose]: () => session.dispose(),
  };
}

/** Compares the gradients of a driver and its stages with those of the whole model. Validators do not show theirs, so all are in this process. */
export async function gradients(setting: Setting): Promise<readonly Result[]> {
  using whole = await openWhole(setting);
  const { model, network, options } = whole;
  const random = seeded(1);
  const adapter = whole.adapterOf(() => (random() - 0.5) / 50);
  const examples = whole.sequencesOf(rows().slice(0, GRADIENT_ROWS));
  const expected = whole.session.gradients(examples, adapter).flat;

  const layers = 1 + Math.max(...network.parameters.map(({ name }) => Number(/\.(\d+)\./.exec(name)?.[1])));
  const { lora } = ModelSpec.parse(specOf()).architecture.pretrained ?? {};
  const staged = await Staged.load({
    use: { base: { cid: 'base', folder: setting.base, cache: setting.folder() }, output: 'text', lora },
    cuts: Array.from({ length: STAGES + 1 }, (_, at) => Math.round((at * layers) / STAGES)),
    executor: async () => options.executor,
  });
  // A session is synchronous, so the pass is recorded first.
  const passes: TrainingPass[] = [];
  pipelineSession(network, model.hiddenSize, (pass): TrainingResult => {
    passes.push(pass);
    return { losses: [], gradient: new Float32Array() };
  }).gradients(examples, adapter);
  const [found] = await Promise.all(passes.map((pass) => staged.driver().train(pass, setting.signal)));
  const largest = (of: (value: number, at: number) => number): number =>
    expected.reduce((most, value, at) => Math.max(most, Math.abs(of(value, at))), 0);
  const difference = largest((value, at) => value - (found?.gradient[at] ?? Number.NaN)) / largest((value) => value);
  return [row('difference of gradients', difference, 'of the largest', `${expected.length} weights`)];
}

/** Lets one validator train the same steps with the whole model and through stages. */
export async function training(setting: Setting): Promise<readonly Result[]> {
  const { base, steps } = setting;
  const [all, data] = [rows(), setting.folder()];
  const write = (name: string, texts: readonly string[]): void =>
    writeFileSync(join(data, name), texts.map((text) => `${JSON.stringify({ text })}\n`).join(''));
  // Each step has all rows, so that their order does not matter.
  write('own.jsonl', all.slice(0, BATCH_SIZE));
  write(
    'train.jsonl',
    all.slice(-SHARED_ROWS).map((one) => one.slice(0, 40)),
  );
  const shared = specOf({
    batchSize: BATCH_SIZE,
    localSteps: steps,
    optimizer: { name: 'adam', learningRate: '0.002' },
  });
  const spec = { ...shared, data: { ...shared.data, partition: 'own', split: { testRows: 2, validationRows: 2 } } };
  const options = { claims: { base, data }, ownData: () => join(data, 'own.jsonl'), recorded: () => [2] };
  const alone = await train(await startWhole(setting, spec, options), setting);
  const staged = await train(await startStaged(setting, spec, ONE_EACH, options), setting);

  using whole = await openWhole(setting);
  const heldOut = whole.sequencesOf(all.slice(BATCH_SIZE, BATCH_SIZE + HELD_OUT_ROWS));
  const perplexityOf = (adapter: readonly NamedTensor[]): number => {
    const losses = whole.session.outputs(heldOut, adapter);
    const total = heldOut.reduce((sum, one, at) => sum + one.predicted.length * (losses[at]?.[0] ?? Number.NaN), 0);
    return Math.exp(total / heldOut.reduce((sum, { predicted }) => sum + predicted.length, 0));
  };
  const [before, found, expected] = [
    perplexityOf(whole.adapterOf(() => 0)),
    perplexityOf(staged.adapter),
    perplexityOf(alone.adapter),
  ];
  if (expected === before) throw new Error('The recorded adapter is untrained.');
  const used = `used ${staged.share.toFixed(2)} and ${alone.share.toFixed(2)} of a core each`;
  const perplexities = `from ${before.toFixed(2)} to ${found.toFixed(2)} and ${expected.toFixed(2)} in ${steps} steps`;
  return [
    row('training', staged.rate, 'rows/s', used, { name: 'one validator', value: alone.rate }),
    row('difference of perplexities', 100 * Math.abs(found / expected - 1), '%', perplexities),
  ];
}

/** Measures the first update of the first validator. The others only run their stages. Stops the fleet. */
async function train(started: Fleet, { share, steps, signal }: Setting) {
  await using fleet = started;
  if (fleet.validators.length > 1) await reportedByAll(fleet, signal, ({ stages }) => stages?.[0]);
  const processes = fleet.validators.map(({ process }) => process);
  using quota = new CpuQuota(processes, share);
  const start = monotonicMs();
  validatorOf(fleet).process.tell({ do: 'go', updates: 1 });
  await fleet.finished(1);
  quota[Symbol.dispose]();
  // A validator shows its running average, which takes in the weights of an update when the next one begins.
  validatorOf(fleet).process.tell({ do: 'go', updates: 2 });
  await fleet.finished(1);
  await fleet.stop();
  const { times: [end = Number.NaN] = [], snapshots: [snapshot] = [] } = fleet.recordings()[0] ?? {};
  if (snapshot === undefined) throw new Error('The validator has recorded no adapter.');
  return { adapter: snapshot.tensors, rate: (1000 * steps * BATCH_SIZE) / (end - start), share: quota.usedShare };
}
