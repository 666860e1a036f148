import path from 'node:path';
import { everyAgeOf } from '../../api/index.ts';
import { MANIFEST_FORMAT } from '../../chunks/index.ts';
import { wireName } from '../../membership/index.ts';
import { witnessesOf } from '../joint/witnesses.ts';
import type { ModelTask } from '../learn/model-task.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import type { ValidatorContext } from '../start/context.ts';
import { DoppelgangerProtection } from './doppelganger.ts';
import { doppelgangerStateFile } from './doppelganger-state.ts';
import { NetworkTime } from './network-time.ts';
import { StoredVersions } from './stored-versions.ts';
import { Versions } from './versions.ts';
import { VoteFloor } from './vote-floor.ts';

export interface VersionsLinks {
  readonly task: (uid: string) => ModelTask | undefined;
  readonly onCertified: () => void;
}

export function buildVersions(
  context: ValidatorContext,
  { holdings, fetcher }: Chunks,
  { task, onCertified }: VersionsLinks,
): Versions {
  const { options, state, overlay, roster, neighbours, signer, votingSets, metrics, problems, world, log } = context;
  const { validators, allPeers: peers } = roster;
  const witnesses = witnessesOf(overlay.peerId, roster);
  const stakeKey = () => validators().find(({ peerId }) => peerId === overlay.peerId)?.stakeKey ?? '';
  const model = (uid: string) => overlay.charter?.models.find((one) => one.uid === uid);
  const everyAge = (uid: string) => {
    const spec = model(uid)?.spec;
    return spec && everyAgeOf(spec);
  };
  const floor = new VoteFloor({
    ...witnesses,
    everyAge,
    certified: (uid) => Math.max(versions.latest(uid)?.age ?? 0, model(uid)?.certified?.age ?? 0),
  });
  const clocks = new NetworkTime({ ...witnesses, now: world.now });
  const doppelganger = new DoppelgangerProtection({
    signer,
    floor,
    file: doppelgangerStateFile(world.disk, path.join(options.stateDir, 'stake-key.json')),
    models: () => [...(overlay.charter?.models ?? []), ...(overlay.charter?.unreadable ?? [])].map(({ uid }) => uid),
    model: (uid) => {
      const { name, spec } = model(uid) ?? {};
      return name === undefined || spec === undefined ? undefined : { name, everyAge: everyAgeOf(spec) };
    },
    since: () => overlay.charter?.members.find(({ peerId }) => peerId === overlay.peerId)?.since,
    now: world.now,
    networkNow: () => clocks.now(),
    listenHeights: listenHeightsOf(options.env?.MURMURATION_LISTEN_HEIGHTS),
    problems,
    log,
  });
  overlay.subscribe('reports', (report, from) => {
    const said = witnesses.testimony(from, report);
    if (said === undefined) return;
    floor.onReport(said.witness, said.report);
    clocks.onReport(said.witness, said.report);
  });
  const stored = new StoredVersions({
    charter: () => overlay.charter,
    certificates: state.certificates,
    store: state.chunks,
    holdings,
    fetcher,
    peers,
    isFleetComplete: () => roster.others().every(({ peerId }) => neighbours.report(peerId) !== undefined),
  });
  overlay.onCharter(() => stored.prune());
  const versions: Versions = new Versions({
    overlay,
    get network() {
      return overlay.charter === undefined ? options.network : wireName(overlay.charter);
    },
    votingSet: (uid, height) => votingSets.ruleOf(uid, height),
    stakeKey,
    votedBefore: (uid) => doppelganger.votedUpTo(uid, stakeKey()),
    prepareKey: () => {
      doppelganger
        .prepare(stakeKey())
        .catch((error: unknown) => log.debug({ err: error }, 'the signer is not ready yet'));
    },
    sign: (vote) => doppelganger.sign(vote),
    onOwnVote: (vote) => {
      doppelganger
        .heard(vote)
        .catch((error: unknown) => log.warn({ err: error }, 'could not check a vote of the local stake key'));
    },
    store: state.chunks,
    holdings,
    fetcher,
    certificates: state.certificates,
    stored,
    embeddings: state.embeddings,
    colleagues: (uid) =>
      roster.others().map(({ peerId }) => neighbours.report(peerId)?.models.find((one) => one.uid === uid)),
    // All owners must propose the same format, and validators that read only the first do not train joint models.
    manifestFormat: () => (overlay.charter?.joint === undefined ? neighbours.manifestFormat() : MANIFEST_FORMAT),
    times: state.times,
    evidence: state.evidence,
    reputation: state.reputation,
    task,
    validators: roster.voters,
    roster,
    peers,
    onCertified,
    problems,
    world,
    metrics,
    log,
  });
  context.votingAges.onAge((uid, age) => versions.advanceSeat(uid, age));
  return versions;
}

/** Number of heights that doppelganger protection listens at before the validator votes. @throws RangeError */
function listenHeightsOf(text = '2'): number {
  if (/^\d{1,3}$/.test(text)) return Number(text);
  throw new RangeError(`MURMURATION_LISTEN_HEIGHTS must be a whole number from 0 to 999, not "${text}"`);
}
