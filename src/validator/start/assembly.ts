import { type ListenAddress, parseListenAddress } from '../../api/index.ts';
import { ChallengeResponder } from '../../chunks/index.ts';
import { hasData, jobOf } from '../../membership/index.ts';
import { openAuditStore } from '../audit/audit-store.ts';
import { buildAudits } from '../audit/build-audits.ts';
import { buildEvidence } from '../evidence/build-evidence.ts';
import { buildServers } from '../http/build-servers.ts';
import { buildServing } from '../http/build-serving.ts';
import { answerResults } from '../jobs/answer-results.ts';
import { buildLearning, type Learning } from '../learn/build-learning.ts';
import { buildPipelines } from '../pipeline/build-pipelines.ts';
import type { Bases } from '../pretrained/bases.ts';
import { buildBases } from '../pretrained/build-bases.ts';
import { buildChunks } from '../replicas/build-chunks.ts';
import { DhtAnnouncer } from '../replicas/dht-announcer.ts';
import { buildReporting, type Reporting } from '../report/build-report.ts';
import { saveReputation } from '../report/reputation-file.ts';
import { slotOf } from '../roster.ts';
import { followChain } from '../settlement/follow-chain.ts';
import { answerUsers, openUserRows } from '../users/build-users.ts';
import { buildVersions } from '../versions/build-versions.ts';
import type { Versions } from '../versions/versions.ts';
import type { World } from '../world.ts';
import { answerMembers } from './answer-members.ts';
import { openContext, type ValidatorContext } from './context.ts';
import { runLoops } from './loops.ts';
import type { ValidatorOptions } from './options.ts';
import { step } from './start-error.ts';

/** Where a running validator can be reached. */
export interface Endpoints {
  readonly peerId: string;
  readonly url: string;
  readonly blocksUrl: string;
  readonly addresses: readonly string[];
}

/**
 * Builds the components of one validator, connects them and starts it. Stopping is left to `opened`, which closes in the reverse
 * order: first the clients move to other validators, then periodic work and training stop, then the network, then the disk.
 * @throws StartError
 */
export async function assemble(
  options: ValidatorOptions,
  world: World,
  opened: AsyncDisposableStack,
): Promise<Endpoints> {
  const context = await openContext(options, world, opened);
  const { overlay, state, problems, log } = context;
  const users = await openUserRows(context);
  const auditStore = await openAuditStore({
    ...world,
    stateDir: options.stateDir,
    self: overlay.peerId,
    problems,
    log,
  });

  // These depend on each other: what is built later is passed as a function.
  const onNews = (): void => reporting.reporter.reportNow();
  const chunks = buildChunks(context, { versions: () => versions, bases: () => bases, onHeld: onNews }, opened);
  const bases: Bases = buildBases(context, chunks, onNews, opened);
  const pipelines = buildPipelines(context, bases, onNews);
  const learning = buildLearning(context, {
    versions: () => versions,
    userRows: users.rows,
    bases,
    pipelines,
    chunks,
    startRun: auditStore.startRun,
  });
  const { tasks, curves } = learning;
  const versions: Versions = buildVersions(context, chunks, {
    task: (uid) => tasks.get(uid),
    onCertified: () => {
      chunks.retired.follow();
      onNews();
    },
  });
  const serving = buildServing(context, versions.stored, tasks, bases, pipelines, chunks.retired);
  const evidence = buildEvidence(context, tasks, onNews);
  const audits = buildAudits(context, auditStore, tasks, versions.stored);
  const reporting: Reporting = buildReporting(context, chunks, versions, learning, bases, serving, evidence, audits);

  const responder = new ChallengeResponder(state.chunks, overlay.peerId);
  const { isValidator, validators, ownerOf, isOutsider } = context.roster;
  answerMembers(overlay, {
    store: state.chunks,
    responder,
    task: (uid) => tasks.get(uid),
    isValidator: (peer) => isValidator(peer) || ownerOf(peer) !== undefined,
    mayGet: (peer, cid) => !isOutsider(peer) || chunks.sharedBlocks.isSharedManifest(cid),
    sleep: world.sleep,
  });
  answerResults({
    overlay,
    results: chunks.results,
    store: state.chunks,
    certificates: state.certificates,
    isShared: (cid, version) => overlay.charter?.joint === undefined || chunks.sharedBlocks.isSharedChunk(cid, version),
  });
  const userRequests = answerUsers(context, users, tasks);
  follow(context, learning);
  const announcer = new DhtAnnouncer({
    overlay,
    validators,
    tasks: () => tasks.list(),
    wanted: () => userRequests.wanted(),
    embeddings: () => state.embeddings.sets(),
    versions,
    bases,
    holdings: chunks.holdings,
    store: state.chunks,
  });
  const { http, gateway } = buildServers(context, {
    chunks,
    learning,
    versions,
    reporting,
    serving,
    userRows: users.rows,
    evidence: evidence.routes,
  });

  // Start the components. What is deferred last is stopped first.
  opened.defer(() => overlay.stop());
  opened.defer(() => pipelines.close());
  opened.defer(() => serving.close());
  opened.defer(() => http.close());
  opened.defer(() => gateway.close());
  const save = {
    reputation: () => problems.writing('reputation', () => saveReputation(state.reputationFile, state.reputation)),
    curves: () => problems.writing('curves', () => curves.save()),
    audits: audits.save,
    retired: () => problems.writing('retired', () => chunks.retired.save()),
  };
  opened.defer(async () => void (await save.reputation()));
  opened.defer(async () => void (await save.curves()));
  await chunks.retired.load();
  opened.defer(async () => void (await save.retired()));
  opened.defer(() => bases.stop());
  opened.defer(() => versions.stop());
  opened.defer(() => tasks.stop());
  opened.defer(() => audits.stop());
  const portFix = 'stop what uses the port, or choose another';
  await step(`start the overlay on ${options.listen}`, portFix, () => overlay.start());
  const url = await step(`serve HTTP on ${options.http}`, portFix, () => http.listen(addressOf(options.http)));
  const blocksUrl = await step(`serve blocks on ${options.blocks}`, portFix, () =>
    gateway.listen(addressOf(options.blocks)),
  );
  log.info({ peerId: overlay.peerId, network: options.network, addresses: overlay.addresses, url }, 'validator runs');

  const running = new AbortController();
  const { reporter, mailbox, deposit } = reporting;
  const loops = runLoops(
    context,
    {
      chunks,
      bases,
      pipelines,
      learning,
      versions,
      reporter,
      mailbox,
      deposit,
      announcer,
      userRequests,
      serving,
      evidence,
      save,
    },
    running.signal,
  );
  const statements = followChain(context, { learning, versions, chunks, onCertified: onNews }, running.signal);
  opened.defer(() => statements);
  opened.defer(() => loops);
  // Loops wait for learners, and these for stages, whose holders may have stopped already.
  opened.defer(async () => {
    await Promise.all(tasks.list().map((task) => task.model.spec.pipeline && task.stop()));
  });
  opened.defer(() => running.abort());
  opened.defer(() => http.close());
  opened.defer(() => serving.drain.run(() => http.server.close()));
  return { peerId: overlay.peerId, url, blocksUrl, addresses: overlay.addresses };
}

/** Follows new charters, and handles the reports of members. */
function follow(
  { overlay, roster, neighbours, otherOwners, votingAges, state, metrics }: ValidatorContext,
  { tasks }: Pick<Learning, 'tasks'>,
): void {
  overlay.onInteraction((peer, event) => state.reputation.interaction(peer, event));
  overlay.onCharter((charter) => {
    const all = roster.validators();
    neighbours.keepOnly(new Set(all.map(({ peerId }) => peerId)));
    otherOwners.follow();
    metrics.charterSeq.set(charter.seq);
    const self = all.find(({ peerId }) => peerId === overlay.peerId);
    const models = self !== undefined ? charter.models.filter(hasData) : [];
    void tasks.follow(models, slotOf(all, overlay.peerId), (uid) => jobOf(charter, uid)?.isClosed === true);
  });
  overlay.subscribe('reports', (report, from) => {
    (roster.isOutsider(from) ? otherOwners : neighbours).onReport(from, report);
    votingAges.onReport(from, report);
  });
}

function addressOf(text: string): ListenAddress {
  const address = parseListenAddress(text);
  if (address === undefined) throw new TypeError(`"${text}" is not an address to listen on: write host:port or :port`);
  return address;
}
