import type { LayerRange, Lora } from '../../../api/index.ts';
import type { Elementary } from '../../../lib/base/index.ts';
import { type Graph, GraphBuilder, type Value } from '../../graph/index.ts';
import type { Checkpoint } from '../checkpoint/index.ts';
import { Layers } from '../checkpoint/layers.ts';
import { rotationFeeds } from '../checkpoint/rope.ts';
import { malformed } from '../errors.ts';
import { Attention, causalMask, SLIDING } from './attention.ts';
import type { Architecture, Feeds, Pass } from './family.ts';
import { type FedCache, KeyValueCache } from './key-value-cache.ts';
import type { CacheType } from './steps/page-pool.ts';
import { pagedAttention } from './steps/paged-attention.ts';

/** Builds the graphs of a decoder from the parts of its architecture, and makes their inputs. */
export class Network {
  readonly architecture: Architecture;
  readonly #checkpoint: Checkpoint;
  readonly #math: Elementary;

  /** @throws PretrainedError if the tensors do not match config.json */
  constructor(checkpoint: Checkpoint, architecture: Architecture, math: Elementary) {
    this.architecture = architecture;
    this.#checkpoint = checkpoint;
    this.#math = math;
    this.cachedGraph();
    const { layers, spellings, tensorOfBlock } = architecture;
    if (spellings(tensorOfBlock(layers)).some((name) => checkpoint.tensors.has(name)))
      throw malformed(`The model has more layers than the ${layers} in config.json`);
  }

  /** See DecoderModel.forward. Layers that do not start the model read the input `hidden`, and only the last are normalized. */
  forward(g: GraphBuilder, lora?: Lora, range = this.#allLayers) {
    const { architecture } = this;
    const pass = this.#pass(g, lora, false);
    const { layers } = pass;
    const input = this.#input(pass, range);
    const output = this.#blocks(pass, input, range);
    const hidden = range.to === architecture.layers ? architecture.normalize(layers, output) : output;
    return { input, hidden, logits: (rows: Value) => architecture.head(layers, rows), adapter: layers.adapter() };
  }

  /** See DecoderModel.feeds. Padding needs no mask, because no token sees a later one. */
  feeds(batch: readonly Int32Array[]): Feeds {
    const lengths = Int32Array.from(batch, ({ length }) => length);
    const longest = Math.max(...lengths);
    const tokens = new Int32Array(batch.length * longest);
    for (const [row, sequence] of batch.entries()) tokens.set(sequence, row * longest);
    return { ...this.#feeds(tokens, batch.length), lengths: { shape: [batch.length], data: lengths } };
  }

  /** Continues one sequence. Its outputs are what the cache takes, and the `logits` of the `wanted` rows, or else `hidden`. */
  cachedGraph(lora?: Lora, range = this.#allLayers): Graph {
    return this.#continuation(this.#pass(new GraphBuilder(), lora, true), range);
  }

  /** Like `cachedGraph`, but continues several sequences, whose caches are in one pool. */
  pagedGraph(lora: Lora | undefined, range: LayerRange, type: CacheType): Graph {
    const g = new GraphBuilder();
    return this.#continuation(
      { layers: this.#layers(g, lora), attention: pagedAttention(g, this.architecture, type) },
      range,
    );
  }

  #continuation(pass: Pass, range: LayerRange): Graph {
    const { architecture } = this;
    const { layers, attention } = pass;
    const { g } = layers;
    const hidden = this.#blocks(pass, this.#input(pass, range), range);
    // This refuses a target of LoRA that matches no module.
    const adapter = new Set(layers.adapter().map(({ name }) => name));
    const build = (result: Readonly<Record<string, Value>>): Graph => {
      const graph = g.build({ ...attention.outputs, ...result });
      // Without shapes, these inputs take adapters of any rank.
      const inputs = graph.inputs.map((input) =>
        adapter.has(input.name) ? { name: input.name, type: input.type } : input,
      );
      return { ...graph, inputs };
    };
    if (range.to < architecture.layers) return build({ hidden });
    const last = architecture.normalize(layers, g.gather(hidden, g.input('wanted', 'int32', ['wanted'])));
    return build({ logits: architecture.head(layers, last) });
  }

  /** @param logits how many of the last tokens need them */
  cachedFeeds(tokens: readonly number[], cache: FedCache, logits = 1): Feeds {
    const wanted = { shape: [logits], data: new Int32Array(logits).map((_, at) => tokens.length - logits + at) };
    return { ...this.#feeds(Int32Array.from(tokens), 1, cache), ...cache.feeds(), wanted };
  }

  /** The inputs that all its graphs have. */
  tokenFeeds(tokens: Int32Array, positions: Int32Array, batch: number): Feeds {
    const { frequencies, sliding } = this.architecture;
    return {
      tokens: { shape: [tokens.length], data: tokens },
      positions: { shape: [tokens.length], data: positions },
      ...(frequencies && rotationFeeds(frequencies, positions, batch, this.#math)),
      ...(sliding && rotationFeeds(sliding.frequencies, positions, batch, this.#math, SLIDING)),
    };
  }

  emptyCache({ from, to } = this.#allLayers): KeyValueCache {
    const layers = Array.from({ length: to - from }, (_, at) => from + at);
    return new KeyValueCache(this.architecture.heads, layers);
  }

  get #allLayers(): LayerRange {
    return { from: 0, to: this.architecture.layers };
  }

  #layers(g: GraphBuilder, lora: Lora | undefined): Layers {
    const { spellings, defaultTargets } = this.architecture;
    return new Layers(g, this.#checkpoint, { spellings, defaultTargets, lora });
  }

  #pass(g: GraphBuilder, lora: Lora | undefined, isCached: boolean): Pass {
    const { heads, frequencies, sliding } = this.architecture;
    return {
      layers: this.#layers(g, lora),
      attention: new Attention(g, heads, { isCached, isRotary: frequencies !== undefined, sliding }),
    };
  }

  #input({ layers }: Pass, { from }: LayerRange): Value {
    if (from > 0) return layers.g.input('hidden', 'float32', ['rows', this.architecture.hiddenSize]);
    const input = (name: string): Value => layers.g.input(name, 'int32', ['rows']);
    return this.architecture.embed(layers, input('tokens'), input('positions'));
  }

  #blocks(pass: Pass, hidden: Value, { from, to }: LayerRange): Value {
    let x = hidden;
    for (let index = from; index < to; index++)
      x = pass.layers.g.segment([x], () => this.architecture.block(pass, index, x));
    return x;
  }

  #feeds(tokens: Int32Array, batch: number, cache?: FedCache): Feeds {
    const { heads, sliding } = this.architecture;
    const each = tokens.length / batch;
    const positions = tokens.map((_, at) => (cache?.length ?? 0) + (at % each));
    return {
      ...this.tokenFeeds(tokens, positions, batch),
      mask: causalMask(heads, each, cache),
      ...(sliding && { [`mask${SLIDING}`]: causalMask(heads, each, cache, sliding.window) }),
    };
  }
}
