import { Counter, type Registry } from 'prom-client';
import { answerChecks } from '../../ml/serving/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { whyElsewhere } from '../duties.ts';
import type { Accusations } from '../evidence/accusations.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { Service } from '../service.ts';
import type { Serving } from '../serving/build-serving.ts';
import { AnswerChecks } from './answer-checks.ts';
import { forgeryCheck } from './check-forgery.ts';
import { ForeignChecks, isCheckedByOthers } from './foreign-checks.ts';

export const receiptMetrics = (registry: Registry) => ({
  answerChecks: new Counter({
    name: 'murmuration_answer_checks_total',
    help: 'Signed answers of other validators that this one has checked, by outcome: right, forged, missing or skipped.',
    labelNames: ['model', 'outcome'] as const,
    registers: [registry],
  }),
});

export interface AnswerChecksComponents
  extends Pick<
    ValidatorContext,
    'world' | 'log' | 'state' | 'overlay' | 'charter' | 'roster' | 'neighbours' | 'topology' | 'metrics'
  > {
  readonly tasks: Tasks;
  readonly serving: Pick<Serving, 'server' | 'forwarder' | 'stored'>;
  readonly accusations: Accusations;
}

/** Lets the validator judge accusations of forged answers, and look for such answers itself. */
export function buildAnswerChecks(components: AnswerChecksComponents): Service {
  const { overlay, charter, roster, topology, neighbours, state, world, log, tasks, serving, accusations } = components;
  const metrics = receiptMetrics(components.metrics.registry);
  accusations.checkWith('ForgedAnswer', forgeryCheck(serving.server));
  const models = () => charter()?.models ?? [];
  const isShared = (uid: string): boolean => models().some((one) => one.uid === uid && isCheckedByOthers(one));
  const foreign = new ForeignChecks({ isShared, server: serving.server, monotonic: world.monotonic });
  answerChecks(overlay, (uid, call, from) => foreign.answer(uid, call, topology().ownerOf(from) ?? ''));
  const checks = new AnswerChecks({
    ...serving,
    models: () => models().filter((model) => whyElsewhere(roster, model, true) === undefined),
    peers: () =>
      topology()
        .peers()
        .filter((peer) => !state.reputation.isConvicted(peer)),
    servedBy(peer, uid) {
      const own = neighbours.report(peer)?.models.find((one) => one.uid === uid)?.serves;
      // Other owners do not say what they serve.
      const theirs = isShared(uid) && topology().ownerOf(peer) !== undefined ? topology().report(peer) : undefined;
      return own ?? theirs?.models.find((one) => one.uid === uid)?.certified?.cid;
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
  return { loops: [{ what: 'check the answers of neighbours', run: (until) => checks.run(until) }] };
}
