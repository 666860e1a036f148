import type { Report } from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { Evidence } from '../evidence/build-evidence.ts';
import { encodeFitting } from '../report/report-size.ts';
import type { Service } from '../service.ts';
import { Wakeup } from '../wakeup.ts';
import type { Joint } from './build-joint.ts';
import { jointReportOf } from './joint-report.ts';
import { SeatMailbox } from './seat-mailbox.ts';

/** The pauses before the reports to a seat that has just connected. Gossip reaches it only after a few round trips. */
const GREETING_PAUSES_MS = [0, 250, 500] as const;

export interface SeatReportsComponents
  extends Pick<ValidatorContext, 'world' | 'log' | 'overlay' | 'charter' | 'events'> {
  /** See ModelReport.isDone. */
  readonly isDone: (uid: string) => boolean;
  readonly joint: Pick<Joint, 'seating' | 'otherOwners' | 'votingAges'>;
  readonly evidence: Pick<Evidence, 'reported'>;
}

/** Publishes reports, and delivers mail between owners. A seat tells its own owner more, and the others less. */
export function buildSeatReports(
  components: SeatReportsComponents,
): Service & { readonly publish: (report: Report) => Promise<void> } {
  const { overlay, charter, world, log, events, isDone, evidence } = components;
  const { seating: roster, otherOwners, votingAges } = components.joint;
  const mailbox = new SeatMailbox({
    overlay,
    roster,
    onMail: () => events.emit('news'),
    monotonic: world.monotonic,
    log,
  });
  const publish = async (plain: Report): Promise<void> => {
    const { joint, models = [] } = charter() ?? {};
    if (joint === undefined || !roster.isSeat()) return overlay.publish('reports', encodeFitting(plain));
    const report = {
      ...plain,
      models: plain.models.map((model) => {
        const credit = otherOwners.credit(model.uid);
        const awaitedOwners = model.hasEnded ? [] : otherOwners.awaitedFor(model.uid);
        return {
          ...model,
          ...(isDone(model.uid) && { isDone: true as const }),
          ...(credit && { credit }),
          ...(awaitedOwners.length > 0 && { awaitedOwners }),
        };
      }),
    };
    votingAges.onReport(overlay.peerId, report);
    const shared = jointReportOf(report, {
      joint,
      models,
      isForeign: (peer) => roster.ownerOf(peer) !== undefined,
      votingAge: (uid) => votingAges.of(uid),
      evidence: evidence.reported('others'),
    });
    await Promise.all([
      overlay.publishJointReport(encodeFitting(shared)),
      overlay.publish(
        'reports',
        encodeFitting({
          ...report,
          ...(!otherOwners.knowSplits() && { splits: 1 }),
          vetsRows: otherOwners.allVetRows(),
          owners: otherOwners.describe(),
          mail: mailbox.digest,
        }),
      ),
    ]);
  };
  // Other owners train at full speed only once they know that this seat trains too.
  const connected = new Wakeup(world.sleep);
  overlay.onPeers(() => connected.wake());
  let greeted: readonly string[] = [];
  const greet = async (until: AbortSignal): Promise<void> => {
    const isNew = roster.foreignPeers().some((peer) => !greeted.includes(peer));
    greeted = roster.foreignPeers();
    for (const pause of isNew ? GREETING_PAUSES_MS : []) {
      await world.sleep(pause, until);
      events.emit('news');
    }
  };
  return {
    publish,
    loops: [
      { what: 'send agreements to other owners', everyMs: 1_000, run: (until) => mailbox.deliver(until) },
      { what: 'report to seats that have connected', everyMs: 60_000, wakeup: connected, run: greet },
    ],
  };
}
