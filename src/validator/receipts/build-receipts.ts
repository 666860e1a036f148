import { answerChecks, type Forwarder, type ModelServer, type VersionStore } from '../../serving/index.ts';
import type { ModelTasks } from '../learn/model-tasks.ts';
import type { ValidatorContext } from '../start/context.ts';
import { AnswerChecks } from './answer-checks.ts';
import { forgeryCheck } from './check-forgery.ts';
import { ForeignChecks, isCheckedByOthers } from './foreign-checks.ts';

export interface ReceiptsOptions {
  readonly server: ModelServer;
  readonly forwarder: Forwarder;
  readonly stored: VersionStore;
  readonly tasks: Pick<ModelTasks, 'get'>;
}

/** Lets the validator judge accusations of forged answers, and look for such answers itself. */
export function buildReceipts(context: ValidatorContext, { tasks, ...parts }: ReceiptsOptions): AnswerChecks {
  const { overlay, roster, neighbours, otherOwners, accusations, state, metrics, world, log } = context;
  accusations.checkWith('ForgedAnswer', forgeryCheck(parts.server));
  const models = () => overlay.charter?.models ?? [];
  const isShared = (uid: string): boolean => models().some((one) => one.uid === uid && isCheckedByOthers(one));
  const foreign = new ForeignChecks({ isShared, server: parts.server, monotonic: world.monotonic });
  answerChecks(overlay, {
    isValidator: (peer) => roster.ownerOf(peer) !== undefined,
    answer: (uid, call, from) => foreign.answer(uid, call, roster.ownerOf(from) ?? ''),
  });
  return new AnswerChecks({
    ...parts,
    models,
    peers: () => roster.allPeers().filter((peer) => !state.reputation.isConvicted(peer)),
    servedBy(peer, uid) {
      const own = neighbours.report(peer)?.models.find((one) => one.uid === uid)?.serves;
      // Other owners do not say what they serve.
      const theirs = isShared(uid) ? otherOwners.report(peer)?.models.find((one) => one.uid === uid) : undefined;
      return own ?? theirs?.certified?.cid;
    },
    validationRow: (uid, at) => tasks.get(uid)?.learner?.validationRow(at),
    accuse: (accusation) => accusations.add(accusation),
    onOutcome: (peer, { name: model }, outcome) => {
      metrics.answerChecks.inc({ model, outcome });
      if (outcome === 'missing') log.warn({ peer, model }, 'a validator gave no receipt for an answer');
      if (outcome === 'missing' || outcome === 'right') state.reputation.spotCheck(peer, outcome === 'right');
    },
    sleep: world.sleep,
    monotonic: world.monotonic,
    random: world.random,
    log,
  });
}
