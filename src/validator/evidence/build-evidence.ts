import path from 'node:path';
import {
  MAX_ACCUSATION_BYTES,
  MAX_ACCUSATION_OVERHEAD_BYTES,
  MAX_ACCUSED_INPUT_BYTES,
} from '../../network/audit/index.ts';
import { isLie, MAX_ROUND_LIE_BYTES } from '../../network/membership/index.ts';
import type { ConvictionReport, Report } from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { step, VOLUME_FIX } from '../context/start-error.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { Service } from '../service.ts';
import { reservedBytes } from '../volume/budget.ts';
import { AccusationInbox } from './accusation-inbox.ts';
import { accusationSource, answerAccusations, SendingPace } from './accusation-protocol.ts';
import { Accusations } from './accusations.ts';
import { type Audience, announce, convictionsFor } from './announcements.ts';
import { ConvictionStore } from './conviction-store.ts';
import { EvidenceExchange } from './evidence-exchange.ts';
import { serveEvidence } from './routes.ts';

/** Of all accusations on a large volume. */
const MAX_PROOF_BYTES = 256 * 1024 * 1024;

/** Exchanges evidence of all kinds. */
export interface Evidence extends Service {
  readonly accusations: Accusations;
  /** The fields of the next report. */
  readonly reported: (audience: Audience) => Pick<Report, 'evidence' | 'convictions'>;
}

export interface EvidenceComponents
  extends Pick<
    ValidatorContext,
    'options' | 'world' | 'log' | 'state' | 'overlay' | 'charter' | 'roster' | 'topology' | 'problems' | 'events'
  > {
  readonly tasks: Tasks;
}

/** @throws StartError */
export async function buildEvidence(components: EvidenceComponents): Promise<Evidence> {
  const { options, state, overlay, charter, roster, topology, problems, world, log, tasks, events } = components;
  const { reputation } = state;
  const convictions = await step(`open the state folder ${options.stateDir}`, VOLUME_FIX, () =>
    ConvictionStore.open(path.join(options.stateDir, 'accusations'), {
      disk: world.disk,
      get maxBytes() {
        return Math.min(MAX_PROOF_BYTES, reservedBytes(state.volume.capacity) / 2);
      },
    }),
  );
  const splitOf = (uid: string) => tasks.get(uid)?.learner?.split?.record;
  const accusations = new Accusations({ store: convictions, charter, splitOf, problems, log });
  for (const reason of ['DoubleNote', 'FalseSum'] as const)
    accusations.checkWith(reason, async (lie) => (isLie(lie) ? 'proven' : 'refuted'));
  const exchange = new EvidenceExchange({
    store: state.evidence,
    reputation,
    charter,
    isConvicted: (member) => accusations.against(member) !== undefined,
    writing: (write) =>
      void problems
        .keeping('evidence', write)
        .catch((error: unknown) => log.error({ err: error }, 'could not save evidence')),
    random: world.random,
  });
  events.on('lie', (lie) => ('seat' in lie ? void accusations.add(lie) : exchange.add(lie)));
  const withOverhead = (bytes: number): number =>
    bytes === 0 ? 0 : Math.min(MAX_ACCUSATION_BYTES, bytes + MAX_ACCUSATION_OVERHEAD_BYTES);
  const stateBytes = (uid: string): number => tasks.get(uid)?.learner?.maxStateBytes ?? 0;
  const maxBytes = ({ reason, model }: ConvictionReport): number =>
    withOverhead(
      reason === 'FalseClaim'
        ? stateBytes(model)
        : reason === 'ForgedAnswer'
          ? MAX_ACCUSED_INPUT_BYTES
          : MAX_ROUND_LIE_BYTES,
    );
  const isValidator = (peer: string): boolean =>
    roster.withServers.isValidator(peer) || topology().ownerOf(peer) !== undefined;
  const inbox = new AccusationInbox({
    accusations,
    isValidator,
    maxBytes,
    sourceOf: ({ bytes }) => accusationSource(overlay, bytes),
    reputation,
    monotonic: world.monotonic,
    log,
  });
  const known = (audience: Audience) => convictionsFor(audience, charter(), (member) => accusations.against(member));
  const pace = new SendingPace(world.monotonic);
  answerAccusations(overlay, {
    offeredTo: (peer) => known(roster.isOutsider(peer) ? 'others' : 'own'),
    proof: (conviction) => convictions.proof(conviction),
    pace,
  });
  overlay.subscribe('reports', (report, from) => {
    exchange.onReport(from, report.evidence ?? []);
    inbox.onReport(from, report.convictions ?? []);
  });
  convictions.onAdded(() => {
    exchange.convict();
    events.emit('news');
  });
  const reported: Evidence['reported'] = (audience) => {
    const evidence = exchange.next(audience === 'own' ? undefined : (charter()?.joint?.id ?? ''));
    const announced = announce(known(audience), world.random);
    return { ...(evidence.length > 0 && { evidence }), ...(announced.length > 0 && { convictions: announced }) };
  };
  const largest = (): number =>
    withOverhead(
      Math.max(
        charter()?.joint ? MAX_ROUND_LIE_BYTES : MAX_ACCUSED_INPUT_BYTES,
        ...tasks.list().map(({ model }) => stateBytes(model.uid)),
      ),
    );
  return {
    accusations,
    reported,
    onCharter: () => exchange.follow(),
    loops: [{ what: 'check the accusations of others', everyMs: 1_000, run: (until) => inbox.checkNext(until) }],
    routes: (http) =>
      serveEvidence(http, { doubleVotes: state.evidence, convictions, inbox, charter, maxBytes: largest, pace }),
    report: () => reported('own'),
  };
}
