import path from 'node:path';
import { everyAgeOf } from '../../api/index.ts';
import type { SetVote, SignerClient } from '../../network/trust/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { Service } from '../service.ts';
import { DoppelgangerProtection } from './doppelganger.ts';
import { doppelgangerStateFile } from './doppelganger-state.ts';
import { MeteredSigner } from './metered-signer.ts';
import { NetworkTime } from './network-time.ts';
import type { VotingKey } from './versions-options.ts';
import { VoteFloor } from './vote-floor.ts';

export interface Voting extends Service, VotingKey {
  /** Votes are not signed with it directly, since that would bypass doppelganger protection. */
  readonly signer: Omit<SignerClient, 'sign'>;
  /** See DoppelgangerProtection.signNote. */
  readonly signNote: (vote: SetVote, signal: AbortSignal) => Promise<Uint8Array>;
}

export type VotingComponents = Pick<
  ValidatorContext,
  | 'options'
  | 'world'
  | 'log'
  | 'state'
  | 'overlay'
  | 'charter'
  | 'roster'
  | 'topology'
  | 'metrics'
  | 'problems'
  | 'events'
>;

/** Connects to the signer, which holds the stake key. */
export function buildVoting(components: VotingComponents, opened: AsyncDisposableStack): Voting {
  const { options, state, overlay, charter, roster, topology, metrics, problems, world, log } = components;
  const signer = new MeteredSigner({ socket: options.signer }, (outcome) => metrics.signatures.inc({ outcome }));
  const witnesses = { self: overlay.peerId, validators: (uid?: string) => topology().witnesses(uid) };
  const stakeKey = () => roster.validators().find(({ peerId }) => peerId === overlay.peerId)?.stakeKey ?? '';
  const model = (uid: string) => charter()?.models.find((one) => one.uid === uid);
  const everyAge = (uid: string) => {
    const spec = model(uid)?.spec;
    return spec && everyAgeOf(spec);
  };
  const floor = new VoteFloor({
    ...witnesses,
    everyAge,
    certified: (uid) => Math.max(state.certificates.list(uid)[0]?.age ?? 0, model(uid)?.certified?.age ?? 0),
  });
  const clocks = new NetworkTime({ ...witnesses, now: world.now });
  const doppelganger = new DoppelgangerProtection({
    signer,
    floor,
    file: doppelgangerStateFile(world.disk, path.join(options.stateDir, 'stake-key.json')),
    models: () => [...(charter()?.models ?? []), ...(charter()?.unreadable ?? [])].map(({ uid }) => uid),
    model: (uid) => {
      const { name, spec } = model(uid) ?? {};
      return name === undefined || spec === undefined ? undefined : { name, everyAge: everyAgeOf(spec) };
    },
    since: () => charter()?.members.find(({ peerId }) => peerId === overlay.peerId)?.since,
    now: world.now,
    networkNow: () => clocks.now(),
    listenHeights: listenHeightsOf(options.env?.MURMURATION_LISTEN_HEIGHTS),
    problems,
    log,
  });
  opened.defer(async () => {
    await signer.close();
    await doppelganger.settled();
  });
  overlay.subscribe('reports', (report, from) => {
    const said = topology().testimony(from, report);
    if (said === undefined) return;
    floor.onReport(said.witness, said.report);
    clocks.onReport(said.witness, said.report);
  });
  components.events.on('forgotten', (uid) => {
    floor.forget(uid);
    doppelganger.forget(uid);
  });
  const prepare = (): void => {
    doppelganger
      .prepare(stakeKey())
      .catch((error: unknown) => log.debug({ err: error }, 'the signer is not ready yet'));
  };
  return {
    signer,
    stakeKey,
    votedBefore: (uid) => doppelganger.votedUpTo(uid, stakeKey()),
    votesFrom: (uid) => doppelganger.votesFrom(uid),
    sign: (vote) => doppelganger.sign(vote),
    signNote: (vote, signal) => doppelganger.signNote(vote, signal),
    onOwnVote: (vote) => {
      doppelganger
        .heard(vote)
        .catch((error: unknown) => log.warn({ err: error }, 'could not check a vote of the local stake key'));
    },
    loops: [{ what: 'prepare the stake key', everyMs: 1_000, run: prepare }],
  };
}

/** Number of heights that doppelganger protection listens at before the validator votes. @throws RangeError */
function listenHeightsOf(text = '2'): number {
  if (/^\d{1,3}$/.test(text)) return Number(text);
  throw new RangeError(`MURMURATION_LISTEN_HEIGHTS must be a whole number from 0 to 999, not "${text}"`);
}
