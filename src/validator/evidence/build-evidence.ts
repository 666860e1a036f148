import { MAX_ACCUSATION_BYTES, MAX_ACCUSATION_OVERHEAD_BYTES, MAX_ACCUSED_INPUT_BYTES } from '../../audit/index.ts';
import type { ConvictionReport, Report } from '../../overlay/index.ts';
import type { ModelTasks } from '../learn/model-tasks.ts';
import type { ValidatorContext } from '../start/context.ts';
import { AccusationInbox } from './accusation-inbox.ts';
import { answerAccusations, askAccusation, SendingPace } from './accusation-protocol.ts';
import { type Audience, announce, convictionsFor } from './announcements.ts';
import { EvidenceExchange } from './evidence-exchange.ts';
import type { EvidenceRoutesOptions } from './routes.ts';

/** The components that exchange evidence of all kinds. */
export interface Evidence {
  /** The fields of the next report. */
  readonly reported: (audience: Audience) => Pick<Report, 'evidence' | 'convictions'>;
  /** To be called regularly. */
  readonly checkNext: (signal: AbortSignal) => Promise<void>;
  readonly routes: EvidenceRoutesOptions;
}

/** Call it before the overlay starts. @param onConvicted there is a conviction to report */
export function buildEvidence(
  { state, overlay, roster, accusations, problems, world, log }: ValidatorContext,
  tasks: Pick<ModelTasks, 'get' | 'list'>,
  onConvicted: () => void,
): Evidence {
  const { reputation, convictions } = state;
  const charter = () => overlay.charter;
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
  const withOverhead = (bytes: number): number =>
    bytes === 0 ? 0 : Math.min(MAX_ACCUSATION_BYTES, bytes + MAX_ACCUSATION_OVERHEAD_BYTES);
  accusations.splitWith((uid) => tasks.get(uid)?.learner?.split?.record);
  const stateBytes = (uid: string): number => tasks.get(uid)?.learner?.maxStateBytes ?? 0;
  const maxBytes = ({ reason, model }: ConvictionReport): number =>
    withOverhead(reason === 'FalseClaim' ? stateBytes(model) : MAX_ACCUSED_INPUT_BYTES);
  const isValidator = (peer: string): boolean => roster.isValidator(peer) || roster.ownerOf(peer) !== undefined;
  const inbox = new AccusationInbox({
    accusations,
    isValidator,
    maxBytes,
    fetch: (peer, announced, signal) => askAccusation(overlay, peer, announced, signal),
    reputation,
    monotonic: world.monotonic,
    log,
  });
  const known = (audience: Audience) => convictionsFor(audience, charter(), (member) => accusations.against(member));
  const pace = new SendingPace(world.monotonic);
  answerAccusations(overlay, {
    offeredTo: (peer) => (isValidator(peer) ? known(roster.isOutsider(peer) ? 'others' : 'own') : []),
    proof: (conviction) => convictions.proof(conviction),
    pace,
  });
  overlay.onCharter(() => exchange.follow());
  overlay.subscribe('reports', (report, from) => {
    exchange.onReport(from, report.evidence ?? []);
    inbox.onReport(from, report.convictions ?? []);
  });
  convictions.onAdded(() => {
    exchange.convict();
    onConvicted();
  });
  return {
    reported: (audience) => {
      const evidence = exchange.next(audience === 'own' ? undefined : (charter()?.joint?.id ?? ''));
      const announced = announce(known(audience), world.random);
      return { ...(evidence.length > 0 && { evidence }), ...(announced.length > 0 && { convictions: announced }) };
    },
    checkNext: (signal) => inbox.checkNext(signal),
    routes: {
      doubleVotes: state.evidence,
      convictions,
      inbox,
      charter,
      maxBytes: () =>
        withOverhead(Math.max(MAX_ACCUSED_INPUT_BYTES, ...tasks.list().map(({ model }) => stateBytes(model.uid)))),
      pace,
    },
  };
}
