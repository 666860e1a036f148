import type { CID } from 'multiformats/cid';
import { answerChallenge, BLOCK_PROTOCOL, CHALLENGE_PROTOCOL, type ChunkStore } from '../../network/chunks/index.ts';
import { type ProtocolServer, Refusal, serve } from '../../network/overlay/index.ts';
import type { ModelTask } from '../learn/model-task.ts';
import { LEARN_PROTOCOL } from '../member-protocols.ts';
import type { World } from '../world.ts';

const second = 1000;
/** How long a received model waits for local training to start. In a new fleet some validators begin seconds before others. */
const START_MS = 5 * second;
const POLL_MS = 100;

export interface AnswerMembersOptions {
  readonly store: ChunkStore;
  readonly self: string;
  readonly task: (uid: string) => ModelTask | undefined;
  /** Whether the selector of a model leaves a validator out. Default: none does. */
  readonly isLeftOut?: (peer: string, uid: string) => boolean;
  /** Whether a model has `learning.secureSum`, also while it has no task. Default: none has. */
  readonly isSummed?: (uid: string) => boolean;
  /** Whether a peer may get a block. Default: every member may. */
  readonly mayGet?: (peer: string, cid: CID) => boolean;
  readonly sleep: World['sleep'];
}

/** Answers members that ask for blocks, challenge the storage of a chunk, or send their model. */
export function answerMembers(overlay: ProtocolServer, options: AnswerMembersOptions): void {
  const { store, self, mayGet = () => true } = options;
  // The answer does not tell whether a block is missing or private.
  serve(overlay, BLOCK_PROTOCOL, (cid, from) => (mayGet(from, cid) ? store.get(cid) : undefined));
  serve(overlay, CHALLENGE_PROTOCOL, (request) => answerChallenge(store, self, request));
  /** Peers with a waiting model. Only one per peer may wait, so that its other models are still accepted. */
  const waiting = new Set<string>();
  const taskFor = async (model: string, from: string, signal: AbortSignal): Promise<ModelTask | undefined> => {
    if (options.isSummed?.(model)) throw new Refusal('not-allowed', 'the model takes only masked weights');
    if (options.isLeftOut?.(from, model)) throw new Refusal('not-allowed', 'the model selects other trainers');
    if (options.task(model)?.learner === undefined && !waiting.has(from)) {
      waiting.add(from);
      await untilStarted(model, options, signal).finally(() => waiting.delete(from));
    }
    return options.task(model);
  };
  serve(overlay, LEARN_PROTOCOL, async ({ model, ...sent }, from, signal) => ({
    age: takeModel(await taskFor(model, from, signal), from, sent),
  }));
}

const notTraining = (): Refusal => new Refusal('not-here', 'this validator is not training the model, or not yet');

/** Resolves when the model is trained here, or after {@link START_MS}. */
async function untilStarted(model: string, { task, sleep }: AnswerMembersOptions, signal: AbortSignal): Promise<void> {
  for (let waited = 0; waited < START_MS && task(model)?.learner === undefined; waited += POLL_MS) {
    await sleep(POLL_MS, signal);
  }
}

interface SentModel {
  readonly frame: Uint8Array;
  readonly rows?: number;
  readonly run?: string;
}

/** @returns the age of the own model */
function takeModel(task: ModelTask | undefined, from: string, { frame, rows, run }: SentModel): number {
  if (task?.learner === undefined) throw notTraining();
  if (frame.byteLength > task.learner.maxMessageBytes) {
    throw new Refusal(
      'malformed',
      `the message has ${frame.byteLength} bytes, the limit for this model is ${task.learner.maxMessageBytes}`,
    );
  }
  if (task.runs?.admits(run) !== false) task.loop?.receive?.(from, frame, rows);
  return task.progress.age;
}
