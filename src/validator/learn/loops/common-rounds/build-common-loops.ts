import path from 'node:path';
import type { Logger } from 'pino';
import { everyAgeOf } from '../../../../api/index.ts';
import { oneAtATime } from '../../../../lib/base/index.ts';
import type { Learner } from '../../../../ml/learning/index.ts';
import type { Manifest } from '../../../../network/chunks/index.ts';
import { firstHeightOf, wireName } from '../../../../network/membership/index.ts';
import { ask } from '../../../../network/protocol/index.ts';
import type { ValidatorContext } from '../../../context/context.ts';
import { ROUND_PART_BYTES } from '../../../member-protocols.ts';
import type { TrainingGate } from '../../../training-gate.ts';
import type { CertifiedVersions } from '../../certified-versions.ts';
import type { TrainingLoop } from '../training-loop.ts';
import { certifiedOf } from './certified.ts';
import { CommonLoop, type CommonLoopOptions } from './common-loop.ts';
import type { RoundHistories } from './history/round-histories.ts';
import { type RoundHistory, withOwnLoss, withState } from './history/round-history.ts';
import { identityKeys } from './identity-keys.ts';
import { ROUND_NOTES_PROTOCOL, ROUND_SUMS_PROTOCOL, ROUND_WEIGHTS_PROTOCOL } from './protocols.ts';
import { isRecalling } from './rules/recall.ts';
import type { State } from './rules/state.ts';
import { stepsOf } from './settings.ts';
import { StakeSigner, type StakeSignerOptions } from './stake-signer.ts';

export interface CommonLoopComponents
  extends Pick<
    ValidatorContext,
    'world' | 'state' | 'overlay' | 'charter' | 'roster' | 'topology' | 'metrics' | 'events' | 'idleness'
  > {
  readonly versions: CertifiedVersions;
  readonly voting: Pick<StakeSignerOptions, 'signNote'>;
  readonly gate: Required<TrainingGate>;
  readonly histories: Pick<RoundHistories, 'change'>;
}

type OfTask =
  | 'model'
  | 'run'
  | 'firstAge'
  | 'countFrom'
  | 'pinsFirst'
  | 'rowsAge'
  | 'isFailing'
  | 'onFinal'
  | 'onTaken'
  | 'onTrained';

/** What a task gives to its loop. */
export interface CommonTask extends Pick<CommonLoopOptions, OfTask> {
  readonly learner: Learner;
  readonly log: Logger;
  /** See RunKeeper. */
  readonly hasGivenUp: (manifest: Manifest | undefined) => boolean;
}

/** Connects common rounds with the overlay, the volume, the gates and the versions of a validator. */
export function buildCommonLoops(components: CommonLoopComponents): (task: CommonTask) => TrainingLoop {
  const { world, state, gate, metrics, events, idleness, charter, histories, voting } = components;
  return (task) => {
    const { model, learner, log } = task;
    const { uid, name } = model;
    const stake = new StakeSigner({ sleep: world.sleep, signNote: voting.signNote, log });
    const keys = { ...identityKeys(state.identity), signVote: stake.sign.bind(stake) };
    const metered = gate.meter(model, learner);
    const record = (change: (history: RoundHistory) => RoundHistory): void => {
      // A model that was removed can still settle a round, when its folder is already gone.
      if (charter()?.models.some((one) => one.uid === uid)) histories.change(uid, change);
    };
    /** The verdict of all becomes a part of the reputation that this validator keeps of the seats. */
    const rate = ({ members }: State): void => {
      for (const { peerId, owner, name } of charter()?.members ?? []) {
        // A validator of the own fleet is rated only by Models that have lowered its share. In most nobody judges, so all have full trust there.
        const member = members.find((one) =>
          owner === undefined ? one.name === name && one.lowered !== undefined : one.name === owner,
        );
        if (member !== undefined && peerId !== keys.self) state.reputation.trusted(peerId, member.trust ?? 1);
      }
    };
    return new CommonLoop({
      ...{ ...world, ...task, ...overOverlay(task, components), ...withVersions(task, components) },
      keys,
      isFailing: () => task.isFailing() || stake.isWaiting,
      folder: path.join(state.checkpoints(uid), 'common-rounds'),
      rest: idleness.sleep,
      maxBytesToAll: ROUND_PART_BYTES,
      onCollectorsFailed: (why) => log.warn({ why }, 'collectors have failed, so this round needs the weights of all'),
      warn: (sentence) => log.warn(sentence),
      update: (leased) => metered.update(leased),
      isPaused: () => gate.state(uid) !== 'train',
      isSpent: () => gate.isSpent(uid),
      spentSteps: () => (charter()?.joint === undefined ? 0 : gate.spentSteps(uid)),
      isConvicted: (peer) => state.reputation.isConvicted(peer),
      onLie: (lie) => events.emit('lie', lie),
      onTrained(trained) {
        metrics.updateSeconds.observe({ model: name }, trained.milliseconds / 1000);
        task.onTrained(trained);
      },
      onMeasured: ({ age }, loss) => record((history) => withOwnLoss(history, age, loss)),
      onSettled(next, before) {
        record((history) => withState(history, next, stepsOf(model.spec)));
        idleness.interrupt();
        if (next.result.age > before.result.age && next.summed === undefined) rate(next);
        logRound(next, before, log);
        if (next.result.age > before.result.age)
          for (const direction of ['in', 'out'])
            metrics.exchanges.inc(
              { model: name, direction, outcome: 'ok' },
              Math.max(0, next.result.members.length - 1),
            );
      },
      onFinal() {
        task.onFinal();
        events.emit('news');
      },
    });
  };
}

function overOverlay(
  { model: { uid, name } }: CommonTask,
  { overlay, charter, roster, topology, metrics }: CommonLoopComponents,
): Pick<CommonLoopOptions, 'fleet' | 'isConnected' | 'send' | 'fetchPart' | 'askCollector'> {
  /** A peer that passes on the weights of many would refuse all those requests at once. */
  const turns = new Map<string, ReturnType<typeof oneAtATime>>();
  return {
    fleet() {
      const active = charter();
      const own = roster.trainersOf(uid).validators();
      const joint = {
        seats: active?.joint && topology().voters(uid),
        agreement: active?.joint?.number,
        isOnChain: active?.joint?.isOnChain,
      };
      return { network: active ? wireName(active) : '', own, ...joint, hasStakes: active?.chain !== undefined };
    },
    isConnected: (peer) => topology().peers().includes(peer),
    send(peer, mail, signal) {
      for (const { attached } of mail.letter?.notes ?? [])
        metrics.exchangeBytes.inc({ model: name, direction: 'out' }, attached?.length ?? 0);
      return ask(overlay, peer, ROUND_NOTES_PROTOCOL, { ...mail, model: uid }, { signal });
    },
    async fetchPart(peer, digest, offset, signal) {
      const inTurn = turns.get(peer) ?? oneAtATime();
      turns.set(peer, inTurn);
      const request = { model: uid, digest, offset };
      const part = await inTurn(() => ask(overlay, peer, ROUND_WEIGHTS_PROTOCOL, request, { signal }));
      metrics.exchangeBytes.inc({ model: name, direction: 'in' }, part.length);
      return part.length === 0 ? undefined : part;
    },
    async askCollector(peer, wanted, signal) {
      const item = await ask(overlay, peer, ROUND_SUMS_PROTOCOL, { ...wanted, model: uid }, { signal });
      metrics.exchangeBytes.inc({ model: name, direction: 'in' }, item.length);
      return item;
    },
  };
}

function withVersions(
  { model: { uid }, run, hasGivenUp }: CommonTask,
  { versions, charter }: CommonLoopComponents,
): Pick<CommonLoopOptions, 'newest' | 'hasGoneBack' | 'readVersion' | 'certifiedHeight' | 'certify'> {
  const { stored } = versions;
  return {
    newest() {
      const manifest = stored.newest(uid)?.manifest;
      return stored.needsNewVersion(uid) || hasGivenUp(manifest) ? undefined : certifiedOf(manifest, run);
    },
    hasGoneBack: () => charter()?.joint !== undefined && hasGivenUp(stored.newest(uid)?.manifest),
    async readVersion(which, signal) {
      const version = stored[which](uid);
      if (version === undefined) throw new RangeError(`The model has no ${which} version.`);
      return stored.read(version.cid, signal);
    },
    certifiedHeight() {
      // After a loss of all versions, nobody votes on the heights up to theirs, so no round must wait for one.
      const model = charter()?.models.find((one) => one.uid === uid);
      const closed = model === undefined ? 0 : firstHeightOf(model) - everyAgeOf(model.spec);
      return Math.max(stored.newest(uid)?.manifest.age ?? 0, closed);
    },
    certify: (height, isLast) => (isLast ? versions.certifyLast(uid, height) : versions.advance(uid, height)),
  };
}

function logRound({ result, members, summed }: State, before: State, log: Logger): void {
  const { age } = result;
  if (isRecalling(before) && result.digest !== before.result.digest)
    log.info({ age }, 'goes on from earlier weights, which suit the new rows better');
  if (result.members.join() !== before.result.members.join())
    log.info({ age, members: result.members }, 'the round has other members than the last');
  if ((summed?.harmful ?? 0) > (before.summed?.harmful ?? 0))
    log.warn({ age }, 'a result was undone, since it did harm at most owners');
  for (const { name: member, trust, shortened, refused } of members) {
    const earlier = before.members.find(({ name }) => name === member);
    if (trust !== undefined && earlier?.trust === undefined)
      log.warn({ age, member }, 'a share is lowered, since the changes keep doing harm');
    if (shortened !== earlier?.shortened) log.warn({ age, member }, 'a change was shortened, since it did harm');
    if (refused !== earlier?.refused) log.warn({ age, member }, 'weights were left out, since a number is not finite');
  }
}
