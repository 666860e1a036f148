import { MalformedError } from '../../lib/codec/index.ts';
import type { CertifiedStatement, Encodings } from '../../market/chain/index.ts';
import { STATEMENT_PERIODS } from '../../market/chain/index.ts';
import {
  Electorate,
  type Entry,
  endOf,
  mayGoOn,
  NEWEST_RULES,
  ownPart,
  type PayRules,
  periodAt,
  periodsFrom,
  StatementVotes,
  turnAt,
  turnMs,
} from '../../market/settlement/index.ts';
import type { Findings } from '../../network/audit/index.ts';
import { type ChainCharter, type CharterJob, jobOf, parseIdentity } from '../../network/membership/index.ts';
import type { Report } from '../../network/overlay/index.ts';
import { RequestError } from '../../network/overlay/index.ts';
import { Attestations } from './attestations.ts';
import { Ballot } from './ballot.ts';
import type { Books } from './books.ts';
import type { SettlementComponents } from './components.ts';
import { ownSheet } from './own-sheet.ts';
import { askForNews, type News } from './protocol.ts';
import type { Voters } from './voters.ts';

/** Neighbours that are asked at once. */
const FANOUT = 4;
/** Neighbours are asked so often in a turn, or once while no statement is needed. */
const ASKS_PER_TURN = 12;
const MAX_ASK_PAUSE_MS = 60_000;
/** With longer pauses, the vote has been stuck for a while. */
const QUICK_PAUSE_MS = 5000;
const SAVE_MS = 10_000;

export interface SettlementOptions {
  readonly components: SettlementComponents;
  readonly books: Books;
  readonly voters: Voters;
  readonly encodings: Encodings;
}

/** Keeps the ledger of one deployment, and after each period gets its statement certified. */
export class Settlement {
  readonly books: Books;
  readonly #options: SettlementOptions;
  readonly #attestations: Attestations;
  /** Requests that are open, by peer. */
  readonly #asking = new Map<string, Promise<void>>();
  readonly #stop = new AbortController();
  #ballot: Ballot | undefined;
  /** Whether a neighbour has answered since the start. It may have messages that this validator has sent before. */
  #hasHeard = false;
  #askedAt = Number.NEGATIVE_INFINITY;
  #savedAt = Number.NEGATIVE_INFINITY;

  constructor(options: SettlementOptions) {
    const { components, books } = options;
    const { charter, topology, state, world, log } = components;
    this.books = books;
    this.#options = options;
    this.#attestations = new Attestations({
      charter,
      stored: components.versions.stored,
      store: state.chunks,
      fetcher: components.chunks.fetcher,
      peers: () => topology().peers(),
      now: world.now,
      log,
    });
  }

  audited(model: string, peer: string, findings: Findings): void {
    const entry = this.#entry(model, peer);
    if (entry !== undefined) this.books.ledger.addFindings(entry, findings);
  }

  merged(model: string, peer: string, losses: { readonly before: number; readonly after: number }): void {
    const entry = this.#entry(model, peer);
    if (entry?.pay === 'gain') this.books.ledger.addMerge(entry, losses);
  }

  trained(model: string, steps: number): void {
    const entry = this.#entry(model, this.#options.components.overlay.peerId);
    if (entry !== undefined) this.books.ledger.addOwn(entry, steps);
  }

  partOf(job: CharterJob, peers: readonly string[]): number | undefined {
    const { components, voters } = this.#options;
    const [chain, self] = [components.charter()?.chain, voters.of(components.overlay.peerId)?.key];
    if (chain === undefined || self === undefined || this.#rules(chain) === 1) return undefined;
    const working = peers.flatMap((peer) => voters.of(peer)?.key ?? []);
    const [period, weights] = [periodAt(chain, components.world.now()), chain.snapshots.at(-1)?.weights ?? []];
    return ownPart({ job, period, self, working, weights, ledger: this.books.ledger });
  }

  reported(): Pick<Report, 'statement' | 'payRules'> {
    const period = this.books.statements.at(-1)?.statement.period;
    const { overlay, charter } = this.#options.components;
    const chain = this.#options.voters.of(overlay.peerId) && charter()?.chain;
    return { ...(period !== undefined && { statement: { period } }), ...(chain && { payRules: this.#rules(chain) }) };
  }

  /** The blocks of results that are being attested, until the charter names them. */
  inUse(): readonly string[] {
    return this.#attestations.inUse();
  }

  messages(period: number): ReadonlyMap<string, Uint8Array> {
    return this.#ballot?.period === period ? this.#ballot.board.messages : new Map();
  }

  /** Does what is due. @returns whether a vote is under way, so that it should be called again soon */
  async step(chain: ChainCharter): Promise<boolean> {
    const { charter, topology, world } = this.#options.components;
    if (charter()?.joint !== undefined && !topology().isRelay()) return false;
    const now = world.now();
    const current = periodAt(chain, now);
    const ballot = this.#ballotOf(chain, current - 1);
    const period = ballot?.period ?? current - 1;
    this.#observe(chain, current, period);
    const turn = turnAt(chain, period, now);
    const isOpen = ballot !== undefined && this.#isOpen(chain, period);
    if (isOpen && (this.#hasHeard || turn >= 0 || this.#options.voters.all().length === 1)) {
      await ballot.act(chain, turn);
      this.#noteRules(ballot);
      const certified = ballot.board.certified();
      if (certified !== undefined) this.#keep(certified);
    }
    const isBusy = isOpen && (!ballot.isIdle || ballot.board.stances.proposal.length > 0);
    const pause = Math.min(MAX_ASK_PAUSE_MS, turnMs(chain, Math.max(0, turn)) / (isBusy ? ASKS_PER_TURN : 1));
    if (isOpen && (now - this.#askedAt >= pause || now < this.#askedAt)) this.#ask(ballot, chain, turn);
    if (Math.abs(now - this.#savedAt) >= SAVE_MS) {
      this.#savedAt = now;
      await this.books.save();
    }
    return isBusy && pause < QUICK_PAUSE_MS;
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await Promise.all([this.#attestations.stop(), ...this.#asking.values()]);
    await this.books.save();
  }

  /** Those of the last vote. Before the first, a deployment without any statement has the newest. */
  #rules({ nextPeriod }: ChainCharter): PayRules {
    const { ledger, statements } = this.books;
    return ledger.rules ?? (nextPeriod === 0 && statements.length === 0 ? NEWEST_RULES : 1);
  }

  #noteRules({ rules, period }: Ballot): void {
    if (rules === undefined || rules === this.books.ledger.rules) return;
    this.books.ledger.noteRules(rules);
    this.#savedAt = Number.NEGATIVE_INFINITY;
    this.#options.components.log.info({ period, rules }, 'these rules of pay are in force');
  }

  #entry(model: string, peer: string): Entry | undefined {
    const { world } = this.#options.components;
    const charter = this.#options.components.charter();
    const [job, voter] = [charter && jobOf(charter, model), this.#options.voters.of(peer)];
    if (charter?.chain === undefined || job === undefined || job.isClosed || voter === undefined) return undefined;
    return { job: job.id, period: periodAt(charter.chain, world.now()), key: voter.key, pay: job.pay };
  }

  /** Whether no statement covers a period yet. */
  #isOpen({ nextPeriod }: ChainCharter, period: number): boolean {
    return nextPeriod <= period && (this.reported().statement?.period ?? -1) < period;
  }

  #observe(chain: ChainCharter, current: number, votedOn: number): void {
    const { ledger, statements } = this.books;
    const running = chain.work.filter(({ isClosed }) => !isClosed);
    for (const { id, isPaused, end, bonded } of running)
      ledger.watch(id, current, isPaused || current >= end ? [] : bonded);
    ledger.prune(current, (job) => running.some(({ id }) => id === job));
    const promised = statements
      .filter(({ statement }) => statement.period >= chain.nextPeriod)
      .flatMap(({ accounts }) => accounts.versions.map(({ version }) => version));
    this.#attestations.look({ at: endOf(chain, votedOn), skewMs: turnMs(chain) }, promised);
  }

  #votesOf(chain: ChainCharter, period: number): StatementVotes | undefined {
    const snapshot = chain.isOpen ? chain.snapshots.find((one) => one.period === period) : undefined;
    if (snapshot === undefined || !snapshot.weights.some(({ weight }) => weight > 0)) return undefined;
    return new StatementVotes(chain, new Electorate(snapshot), this.#options.encodings);
  }

  /** Undefined while the charter does not have the weights of the period. */
  #ballotOf(chain: ChainCharter, period: number): Ballot | undefined {
    const { components, books, voters } = this.#options;
    const { state, log } = components;
    const last = this.#ballot;
    if (last?.period === period) return last;
    if (last !== undefined && !last.isIdle && this.#isOpen(chain, last.period)) {
      if (last.hasQuorum && mayGoOn(chain, last.period, period)) return last;
      log.warn({ period: last.period, why: last.obstacle }, 'no statement was certified; the next covers the period');
    }
    const votes = this.#votesOf(chain, period);
    this.#askedAt = Number.NEGATIVE_INFINITY;
    this.#ballot =
      votes &&
      new Ballot(votes, {
        identity: parseIdentity(state.identity),
        voters,
        books,
        attestations: this.#attestations,
        sheet: (now) => {
          const certified = this.reported().statement?.period ?? -1;
          return ownSheet(components, {
            chain: now,
            period,
            certified,
            rules: this.#rules(now),
            ledger: books.ledger,
            voters: voters.all(),
          });
        },
        sign: (vote) => components.voting.sign(vote),
        log,
      });
    return this.#ballot;
  }

  /** Does not wait for the answers, so that a slow neighbour delays nothing. */
  #ask(ballot: Ballot, chain: ChainCharter, turn: number): void {
    const { components, voters } = this.#options;
    const { overlay, topology, state, world, log } = components;
    const { period, board } = ballot;
    this.#askedAt = world.now();
    const peers = topology()
      .peers()
      .filter((peer) => voters.of(peer) !== undefined && !this.#asking.has(peer))
      .map((peer) => ({ peer, rank: world.random() }))
      .sort((a, b) => a.rank - b.rank);
    const ended = periodAt(chain, world.now()) - 1;
    const pending = periodsFrom(Math.max(chain.nextPeriod, ended - STATEMENT_PERIODS + 1), ended);
    const statements = pending.filter((one) => !this.books.has(one));
    for (const { peer } of peers.slice(0, FANOUT)) {
      const asked = { network: chain.network, period, have: board.messages.keys(), statements };
      const asking = askForNews(overlay, peer, asked, this.#stop.signal)
        .then((news) => this.#take(news, ballot, chain, turn))
        .catch((error: unknown) => {
          if (error instanceof MalformedError) state.reputation.interaction(peer, 'malformed');
          const isExpected =
            error instanceof MalformedError || error instanceof RequestError || this.#stop.signal.aborted;
          log[isExpected ? 'debug' : 'error']({ err: error, peer }, 'could not get messages about a statement');
        })
        .finally(() => this.#asking.delete(peer));
      this.#asking.set(peer, asking);
    }
  }

  async #take({ messages, statements }: News, { board }: Ballot, chain: ChainCharter, turn: number): Promise<void> {
    const { components, voters } = this.#options;
    this.#hasHeard = true;
    const votes = board.signed.length;
    for (const bytes of messages) board.add(bytes, voters.of, turn + 2);
    for (const certified of statements) {
      const { period } = certified.statement;
      if (!this.books.has(period) && this.#votesOf(chain, period)?.isCertified(certified)) this.#keep(certified);
    }
    for (const evidence of board.signed.length > votes ? board.evidence() : [])
      await components.problems.keeping('evidence', async () => void (await components.state.evidence.add(evidence)));
  }

  #keep(certified: CertifiedStatement): void {
    const { components } = this.#options;
    const { statement, accounts, signatures } = certified;
    if (this.books.has(statement.period)) return;
    this.books.add(certified);
    this.#savedAt = Number.NEGATIVE_INFINITY;
    const counts = { jobs: accounts.reports.length, verdicts: statement.verdicts.length, voters: signatures.length };
    components.log.info({ period: statement.period, ...counts }, 'a statement is certified');
    components.events.emit('news');
  }
}
