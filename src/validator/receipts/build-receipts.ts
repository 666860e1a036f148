import path from 'node:path';
import { Counter, type Registry } from 'prom-client';
import { answerChecks } from '../../ml/serving/index.ts';
import { parseIdentity } from '../../network/membership/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { whyElsewhere } from '../duties.ts';
import type { Accusations } from '../evidence/accusations.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import type { Service } from '../service.ts';
import type { Serving, SignedAnswers } from '../serving/build-serving.ts';
import { roomForChunks } from '../volume/budget.ts';
import { AnswerChecks } from './answer-checks.ts';
import { forgeryCheck } from './check-forgery.ts';
import { ForeignChecks, isCheckedByOthers } from './foreign-checks.ts';
import { RetiredVersions } from './retired-versions.ts';
import { signerIn, signingAs } from './signing.ts';

export const receiptMetrics = (registry: Registry) => ({
  answerChecks: new Counter({
    name: 'murmuration_answer_checks_total',
    help: 'Signed answers of other validators that this one has checked, by outcome: right, forged, missing or skipped.',
    labelNames: ['model', 'outcome'] as const,
    registers: [registry],
  }),
});

export interface Receipts extends Service, SignedAnswers {
  readonly onCertified: () => void;
}

export interface ReceiptsLinks {
  readonly chunks: Pick<Chunks, 'holdings' | 'fetcher'>;
  readonly stored: Pick<StoredVersions, 'kept'>;
  readonly tasks: Tasks;
  readonly serving: Pick<Serving, 'server' | 'forwarder' | 'stored'>;
  readonly accusations: Accusations;
}

/** Signs answers, checks those of others, and keeps the versions with which a forgery can be proven. */
export async function buildReceipts(context: ValidatorContext, links: ReceiptsLinks): Promise<Receipts> {
  const { options, charter, state, problems, world, log } = context;
  const retired = new RetiredVersions({
    ...links.chunks,
    charter,
    kept: () => links.stored.kept(),
    store: state.chunks,
    space: () => ({ capacity: state.volume.capacity, free: roomForChunks(state.volume.budget()) }),
    disk: world.disk,
    file: path.join(options.stateDir, 'retired-versions.cbor'),
    now: world.now,
    log,
  });
  await retired.load();
  const save = () => problems.writing('retired', () => retired.save());
  const checks = buildChecks(context, links);
  return {
    sign: signingAs(parseIdentity(state.identity), charter),
    signerOf: (peer) => signerIn(charter(), peer),
    retired: (uid) => retired.list(uid),
    onCertified: () => retired.follow(),
    loops: [
      { what: 'check the answers of neighbours', run: (until) => checks.run(until) },
      { what: 'save which versions are kept as proof', everyMs: 10_000, run: save },
    ],
    blocksInUse: () => retired.inUse(),
    stop: save,
  };
}

/** Lets the validator judge accusations of forged answers, and look for such answers itself. */
function buildChecks(context: ValidatorContext, { tasks, serving, accusations }: ReceiptsLinks): AnswerChecks {
  const { overlay, charter, roster, topology, neighbours, state, world, log } = context;
  const metrics = receiptMetrics(context.metrics.registry);
  accusations.checkWith('ForgedAnswer', forgeryCheck(serving.server));
  const models = () => charter()?.models ?? [];
  const isShared = (uid: string): boolean => models().some((one) => one.uid === uid && isCheckedByOthers(one));
  const foreign = new ForeignChecks({ isShared, server: serving.server, monotonic: world.monotonic });
  answerChecks(overlay, {
    isValidator: (peer) => topology().ownerOf(peer) !== undefined,
    answer: (uid, call, from) => foreign.answer(uid, call, topology().ownerOf(from) ?? ''),
  });
  return new AnswerChecks({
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
}
