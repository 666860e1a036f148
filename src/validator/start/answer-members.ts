import type { CID } from 'multiformats/cid';
import {
  answerBlock,
  answerChallenge,
  BLOCK_PROTOCOL,
  CHALLENGE_PROTOCOL,
  type ChunkStore,
  MAX_BLOCK_REQUEST_BYTES,
} from '../../network/chunks/index.ts';
import { type Overlay, Refusal, refusingMalformed } from '../../network/overlay/index.ts';
import type { ModelTask } from '../learn/model-task.ts';
import { decodeLearn, encodeLearned, LEARN_PROTOCOL, MAX_LEARN_BYTES } from '../member-protocols.ts';
import type { World } from '../world.ts';

const second = 1000;
/** How long a received model waits for local training to start. In a new fleet some validators begin seconds before others. */
const START_MS = 5 * second;
const POLL_MS = 100;

export interface AnswerMembersOptions {
  readonly store: ChunkStore;
  readonly self: string;
  readonly task: (uid: string) => ModelTask | undefined;
  /** Whether a peer is another validator, or a seat of another owner. */
  readonly isValidator: (peer: string) => boolean;
  /** Whether the selector of a model leaves a validator out. Default: none does. */
  readonly isLeftOut?: (peer: string, uid: string) => boolean;
  /** Whether a peer may get a block. Default: every member may. */
  readonly mayGet?: (peer: string, cid: CID) => boolean;
  readonly sleep: World['sleep'];
}

/** Answers members that ask for blocks, challenge the storage of a chunk, or send their model. */
export function answerMembers(overlay: Pick<Overlay, 'handle'>, options: AnswerMembersOptions): void {
  const { store, self, mayGet = () => true } = options;
  overlay.handle(
    BLOCK_PROTOCOL,
    { maxRequestBytes: MAX_BLOCK_REQUEST_BYTES, timeoutMs: 10 * second, maxConcurrentPerPeer: 4, isJoint: true },
    (request, from) => {
      // The answer does not tell whether a block is missing or private.
      const get = async (cid: CID) => (mayGet(from, cid) ? store.get(cid) : undefined);
      return refusingMalformed(() => answerBlock({ get }, request));
    },
  );
  overlay.handle(
    CHALLENGE_PROTOCOL,
    { maxRequestBytes: 256, timeoutMs: 5 * second, maxConcurrentPerPeer: 2 },
    (request) => refusingMalformed(() => answerChallenge(store, self, request)),
  );
  /** Peers with a waiting model. Only one per peer may wait, so that its other models are still accepted. */
  const waiting = new Set<string>();
  overlay.handle(
    LEARN_PROTOCOL,
    {
      maxRequestBytes: MAX_LEARN_BYTES,
      timeoutMs: 30 * second,
      maxConcurrentPerPeer: 2,
      isFrequent: true,
      isJoint: true,
    },
    (request, from, signal) =>
      refusingMalformed(async () => {
        if (!options.isValidator(from)) throw new Refusal('not-allowed', 'only validators may send models');
        const { model, frame, rows } = decodeLearn(request);
        if (options.isLeftOut?.(from, model)) throw new Refusal('not-allowed', 'the model selects other trainers');
        if (options.task(model)?.learner === undefined && !waiting.has(from)) {
          waiting.add(from);
          await untilStarted(model, options, signal).finally(() => waiting.delete(from));
        }
        return takeModel(options.task(model), from, frame, rows);
      }),
  );
}

/** Resolves when the model is trained here, or after {@link START_MS}. */
async function untilStarted(model: string, { task, sleep }: AnswerMembersOptions, signal: AbortSignal): Promise<void> {
  for (let waited = 0; waited < START_MS && task(model)?.learner === undefined; waited += POLL_MS) {
    await sleep(POLL_MS, signal);
  }
}

function takeModel(task: ModelTask | undefined, from: string, frame: Uint8Array, rows?: number): Uint8Array {
  if (task?.learner === undefined)
    throw new Refusal('not-here', 'this validator is not training the model, or not yet');
  if (frame.byteLength > task.learner.maxMessageBytes) {
    throw new Refusal(
      'malformed',
      `the message has ${frame.byteLength} bytes, the limit for this model is ${task.learner.maxMessageBytes}`,
    );
  }
  task.receive(from, frame, rows);
  return encodeLearned(task.progress.age);
}
