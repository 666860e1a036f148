import type { LayerRange } from '../../../../src/api/index.ts';
import { type Clock, type Random, systemClock } from '../../../../src/lib/base/index.ts';
import type { Executor } from '../../../../src/ml/graph/index.ts';
import type { StageUse } from '../../../../src/ml/inference/index.ts';
import { StageEngine } from '../../../../src/ml/inference/stages/stage-engine.ts';
import {
  Driver,
  decodeStageRequest,
  decodeStageResult,
  encodeStageRequest,
  encodeStageResult,
  Holders,
  type StageRequest,
  type StageResult,
} from '../../../../src/ml/pipeline/index.ts';
import type { Verdict } from '../../../../src/ml/pipeline/spot-check.ts';

/** What a holder does instead of answering honestly. */
export type Fault = (answer: () => Promise<StageResult>, request: StageRequest) => Promise<StageResult>;

export interface StagedOptions {
  readonly use: Omit<StageUse, 'layers' | 'isPacked'>;
  /** The first layer of each stage, and then the number of layers. */
  readonly cuts: readonly number[];
  readonly executor: () => Promise<Executor>;
}

/** Real stages behind a simulated network. Each has the holders `a<stage>`, `b<stage>` and `c<stage>`, with sessions of their own. */
export class Staged {
  readonly stages: readonly { readonly layers: LayerRange; readonly shard: number }[];
  readonly engine: StageEngine;
  readonly faults = new Map<string, Fault>();
  readonly gone = new Set<string>();
  readonly calls: { readonly peer: string; readonly request: StageRequest }[] = [];
  readonly verdicts: Verdict[] = [];
  failovers = 0;

  private constructor({ cuts, executor }: StagedOptions) {
    this.stages = cuts.slice(1).map((to, shard) => ({ layers: { from: cuts[shard]!, to }, shard }));
    this.engine = new StageEngine(executor, { now: () => performance.now(), soon: queueMicrotask });
  }

  static async load(options: StagedOptions): Promise<Staged> {
    const staged = new Staged(options);
    await staged.engine.handle({ kind: 'limit', sessionBytes: 2 ** 30 });
    for (const { layers } of staged.stages)
      await staged.engine.handle({
        kind: 'load',
        stage: String(layers.from),
        use: { ...options.use, layers, isPacked: false },
      });
    return staged;
  }

  /** A driver that has forgotten nothing yet. @param random by default, no call is checked */
  driver(clock: Clock = systemClock, random: Random = () => 0.5): Driver {
    for (const state of [this.faults, this.gone]) state.clear();
    for (const list of [this.calls, this.verdicts]) list.length = 0;
    this.failovers = 0;
    const list = ({ from }: LayerRange) =>
      ['a', 'b', 'c']
        .map((letter, rank) => ({
          peer: `${letter}${this.stages.findIndex(({ layers }) => layers.from === from)}`,
          sessions: 0,
          reputation: 1 / 10 ** rank,
        }))
        .filter(({ peer }) => !this.gone.has(peer));
    return new Driver({
      ...{ model: 'model', self: 'driver', clock, random, tolerance: 0.005, until: new AbortController().signal },
      stages: () => this.stages,
      holders: new Holders({ list, clock, random }),
      send: (peer, request) => {
        this.calls.push({ peer, request });
        const answer = () => this.answer(peer, decodeStageRequest(encodeStageRequest(request)));
        return this.faults.get(peer)?.(answer, request) ?? answer();
      },
      onAnswer: () => undefined,
      onFailover: () => void this.failovers++,
      onVerdict: (_layers, verdict) => void this.verdicts.push(verdict),
    });
  }

  async answer(peer: string, { layers, session, call }: StageRequest): Promise<StageResult> {
    const { result } = await this.engine.handle({
      kind: 'call',
      stage: String(layers.from),
      driver: peer,
      session,
      call,
    });
    return decodeStageResult(encodeStageResult(result));
  }
}
