import type { Forwarder, ModelServer, VersionStore } from '../../serving/index.ts';
import type { ModelTasks } from '../learn/model-tasks.ts';
import type { ValidatorContext } from '../start/context.ts';
import { AnswerChecks } from './answer-checks.ts';
import { forgeryCheck } from './check-forgery.ts';

export interface ReceiptsOptions {
  readonly server: ModelServer;
  readonly forwarder: Forwarder;
  readonly stored: VersionStore;
  readonly tasks: Pick<ModelTasks, 'get'>;
  /** The connected validators that are not convicted. */
  readonly peers: () => readonly string[];
}

/** Lets the validator judge accusations of forged answers, and look for such answers itself. */
export function buildReceipts(context: ValidatorContext, { tasks, ...parts }: ReceiptsOptions): AnswerChecks {
  const { overlay, neighbours, accusations, state, metrics, world, log } = context;
  accusations.checkWith('ForgedAnswer', forgeryCheck(parts.server));
  return new AnswerChecks({
    ...parts,
    models: () => overlay.charter?.models ?? [],
    servedBy: (peer, uid) => neighbours.report(peer)?.models.find((one) => one.uid === uid)?.serves,
    validationRow: (uid, at) => tasks.get(uid)?.learner?.validationRow(at),
    accuse: (accusation) => accusations.add(accusation),
    onOutcome: (peer, { name: model }, outcome) => {
      metrics.answerChecks.inc({ model, outcome });
      if (outcome === 'missing') log.warn({ peer, model }, 'a validator gave no receipt for an answer');
      if (outcome === 'missing' || outcome === 'right') state.reputation.receipt(peer, outcome === 'right');
    },
    sleep: world.sleep,
    monotonic: world.monotonic,
    random: world.random,
    log,
  });
}
