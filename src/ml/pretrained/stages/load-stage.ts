import type { LayerRange, Lora } from '../../../api/index.ts';
import type { Graph, Session } from '../../graph/index.ts';
import { type Checkpoint, type LoadModelOptions, loadSession } from '../checkpoint/index.ts';
import { loadStepper, openDecoder } from '../decoder/index.ts';
import { openEncoder } from '../encoder/index.ts';
import { baseLoading } from '../lora/networks.ts';
import { encoderStage } from './encoder-stage.ts';
import { stageSequences } from './sequences.ts';
import { demand, type Stage } from './stage.ts';
import { trainingStage } from './training-stage.ts';

export interface StageOptions extends LoadModelOptions {
  /** They must exist. */
  readonly layers: LayerRange;
  /** `logits` are those of the checkpoint's own classifier, and `text` needs a decoder. */
  readonly output: 'embeddings' | 'logits' | 'text';
  /** Only for a decoder. */
  readonly lora?: Lora | undefined;
}

/** Loads the weights of some layers, and of no others. @throws PretrainedError, VolumeFullError */
export async function loadStage(checkpoint: Checkpoint, options: StageOptions): Promise<Stage> {
  const { layers, output, lora } = options;
  const sessions: Pick<Session, 'dispose'>[] = [];
  const dispose = (): void => {
    for (const session of sessions) session.dispose();
  };
  const loader = (more: Partial<LoadModelOptions>) => async (graph: Graph, moreBytes?: number) => {
    const session = await loadSession(graph, { ...options, ...more }, moreBytes);
    sessions.push(session);
    return session;
  };
  if (output !== 'text') return encoderStage(await openEncoder(checkpoint), layers, output, loader({}));
  try {
    const { network } = await openDecoder(checkpoint);
    // The graphs of an adapter share their weights, which packed ones cannot.
    const stepper = await loadStepper(network, { ...options, ...(lora && { isPacked: false }) });
    sessions.push(stepper);
    const training =
      lora && (await trainingStage(network, layers, lora, loader({ isPacked: false, ...baseLoading(lora, true) })));
    return {
      sequences: stageSequences(training ?? { network, layers, adapter: [] }, stepper),
      open(first) {
        demand(training !== undefined && (first.kind === 'forward' || first.kind === 'loss'), 'it starts no session');
        return training.open(first);
      },
      dispose,
    };
  } catch (error) {
    dispose();
    throw error;
  }
}
