import type { LayerRange } from '../../../api/index.ts';
import { type Graph, GraphBuilder, type Session } from '../../graph/index.ts';
import { type Activations, MAX_BATCH_TOKENS } from '../../pipeline/index.ts';
import type { EncoderModel, PreparedInput } from '../encoder/types.ts';
import { PretrainedError } from '../errors.ts';
import { areBelow, demand, hiddenOf, outputOf, type Stage } from './stage.ts';

/** @param load is called once @throws PretrainedError */
export async function encoderStage(
  model: EncoderModel,
  { from, to }: LayerRange,
  output: 'embeddings' | 'logits',
  load: (graph: Graph) => Promise<Session>,
): Promise<Stage> {
  const g = new GraphBuilder();
  const values = model.forward(g);
  const given = from === 0 ? undefined : values.blockInputs[from];
  const result = values.blockInputs[to] ?? values[output];
  if (result === undefined) throw new PretrainedError('PretrainedUnsupported', 'The model has no classifier.');
  const graph = g.build({ result }, given && [given]);
  const session = await load(graph);
  const patches = graph.inputs.find(({ name }) => name === 'patches')?.shape?.slice(1) ?? [];
  const imageLength = patches.reduce<number>((product, size) => product * Number(size), 1);
  const isText = model.modality === 'text';

  /** The inputs of the first stage. For the others, empty ones that give the same masks. */
  const inputsOf = (input: Activations, lengths: Int32Array): readonly PreparedInput[] => {
    if (given !== undefined) return Array.from(lengths, (length) => new Int32Array(isText ? length : 0));
    const isValid = input instanceof Int32Array ? isText && areBelow(input, model.vocabulary ?? 0) : !isText;
    let end = 0;
    const inputs = Array.from(lengths, (length) => {
      const start = end;
      end += isText ? length : imageLength;
      return input.subarray(start, end);
    });
    demand(isValid && end === input.length, 'its input does not fit the model');
    return inputs;
  };

  return {
    open: () => ({
      bytes: 0,
      run(call) {
        demand(call.kind === 'encode', 'an encoder only encodes');
        const { input, lengths } = call;
        const shortest = isText ? 1 : model.maxTokens;
        const areValid = lengths.every((length) => length >= shortest && length <= model.maxTokens);
        demand(
          lengths.length > 0 && lengths.length <= MAX_BATCH_TOKENS && areValid,
          'its lengths do not fit the model',
        );
        const rows = lengths.length * Math.max(...lengths);
        demand(lengths.length === 1 || rows <= MAX_BATCH_TOKENS, 'its batch is too large');
        const hidden = given && { [given.name]: hiddenOf(input, model.dimensions) };
        demand(given === undefined || input.length === rows * model.dimensions, 'its input has another size');
        return [outputOf(session.run({ ...model.feeds(inputsOf(input, lengths)), ...hidden }), 'result')];
      },
    }),
    dispose: () => session.dispose(),
  };
}
