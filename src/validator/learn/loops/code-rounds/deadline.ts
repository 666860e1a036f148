/** A partner may always take this share of a round longer than most, */
const GRACE_SHARE = 0.25;
/** and at least this long. */
const MIN_GRACE_MS = 250;
/** Beyond that, it may hold up the others for this many rounds in all, unless it is on time in between, */
const CREDIT_ROUNDS = 2;
/** and at least for this long. A pause or a restart then leaves the result that of FedAvg. */
const MIN_CREDIT_MS = 10_000;

export interface DeadlineOptions {
  /** The highest age that a partner has sent. */
  readonly heardOf: (peer: string) => number | undefined;
  /** Whether its pod works. Otherwise patience.ts alone decides. */
  readonly isWorking: (peer: string) => boolean;
  readonly monotonic: () => number;
}

interface OpenRound {
  readonly age: number;
  readonly partners: readonly string[];
  readonly beganAt: number;
  trainedAt: number | undefined;
  /** When each partner had sent this round or a later one, earliest first. */
  readonly sentAt: Map<string, number>;
  /** When a partner was last seen without a working pod. */
  readonly absentAt: Map<string, number>;
}

interface Account {
  /** For how long it has held up rounds since it was last on time. */
  debtMs: number;
  /** The number of rounds that have ended without it since it last sent anything. */
  missed: number;
}

/**
 * Decides when a round ends without a slow partner, and whether this validator is the slow one. Each validator decides alone. See ADR 112.
 *
 * For example, three of four validators need a minute for a round, and the fourth needs four. In the first round they wait for it for 15
 * seconds of grace and two minutes of credit. After that they give it only the grace, in the first round after each of its messages. Once
 * it has missed as many rounds as they have partners, they wait for it again.
 */
export class Deadline {
  readonly #options: DeadlineOptions;
  readonly #accounts = new Map<string, Account>();
  /** Undefined while rounds are complete. */
  #round: OpenRound | undefined;
  /** What the partners have on this validator's account, as far as it can tell. */
  #ownDebtMs = 0;

  constructor(options: DeadlineOptions) {
    this.#options = options;
  }

  /** The code begins to train the round that leads to this age. A single partner is always waited for. */
  begin(age: number, partners: readonly string[]): void {
    if (partners.length < 2) return;
    const beganAt = this.#options.monotonic();
    const early = partners.filter((peer) => (this.#options.heardOf(peer) ?? -1) >= age);
    const sentAt = new Map(early.map((peer) => [peer, beganAt]));
    this.#round = { age, partners, beganAt, trainedAt: undefined, sentAt, absentAt: new Map() };
  }

  /** A partner has sent something that a round can still use. */
  received(peer: string, age: number, isChange: boolean): void {
    const [round, account] = [this.#round, this.#accountOf(peer)];
    const now = this.#options.monotonic();
    account.missed = 0;
    if (round === undefined || age < round.age || !round.partners.includes(peer) || round.sentAt.has(peer)) return;
    const overdueMs = now - (this.#timesOf(round, peer)?.graceEndsAt ?? now);
    if (overdueMs > 0) account.debtMs += overdueMs;
    else if (!isChange) account.debtMs = 0;
    round.sentAt.set(peer, now);
  }

  /**
   * The code has trained its round.
   * @returns the age that most partners have sent, if they may have ended this round already; undefined if they wait for this validator
   */
  trained(): number | undefined {
    const round = this.#round;
    if (round === undefined) return undefined;
    const { heardOf, monotonic } = this.#options;
    round.trainedAt = monotonic();
    const most = Math.floor(round.partners.length / 2);
    const mostSentAt = [...round.sentAt.values()][most] ?? round.trainedAt;
    const roundMs = mostSentAt - round.beganAt;
    // It gives up after half of their times. A change that comes in time does no harm, but weights that come too late are lost.
    const overdueMs = round.trainedAt - mostSentAt - graceOf(roundMs) / 2;
    this.#ownDebtMs = overdueMs > 0 ? this.#ownDebtMs + overdueMs : 0;
    if (this.#ownDebtMs <= creditOf(roundMs) / 2) return undefined;
    return round.partners.map((peer) => heardOf(peer) ?? 0).sort((a, b) => b - a)[most];
  }

  /** Whether the round may end without a partner that has not sent it. */
  hasPassed(peer: string): boolean {
    const round = this.#round;
    if (round === undefined) return false;
    const now = this.#options.monotonic();
    if (!this.#options.isWorking(peer)) {
      round.absentAt.set(peer, now);
      return false;
    }
    const { debtMs, missed } = this.#accountOf(peer);
    const times = this.#timesOf(round, peer);
    if (times === undefined || missed >= round.partners.length) return false;
    return missed > 0 || now >= times.graceEndsAt + Math.max(0, times.creditMs - debtMs);
  }

  /** The round is merged. */
  end(): void {
    const round = this.#round;
    this.#round = undefined;
    for (const peer of round?.partners ?? []) {
      if (round?.sentAt.has(peer) || !this.#options.isWorking(peer)) continue;
      const account = this.#accountOf(peer);
      account.missed++;
      account.debtMs = Number.POSITIVE_INFINITY;
    }
  }

  /** Undefined until more than half have trained the round, this validator among them. */
  #timesOf(round: OpenRound, peer: string): { readonly graceEndsAt: number; readonly creditMs: number } | undefined {
    const { partners, beganAt, trainedAt, sentAt, absentAt } = round;
    const enoughSentAt = [...sentAt.values()][Math.ceil(partners.length / 2) - 1];
    if (trainedAt === undefined || enoughSentAt === undefined) return undefined;
    const mostAt = Math.max(trainedAt, enoughSentAt);
    const roundMs = mostAt - beganAt;
    // A pod that has just joined gets the time of a round first.
    const dueAt = Math.max(mostAt, (absentAt.get(peer) ?? beganAt) + roundMs);
    // On a slow link, the weights of the others have been under way since this validator sent its own.
    return { graceEndsAt: dueAt + Math.max(graceOf(roundMs), mostAt - trainedAt), creditMs: creditOf(roundMs) };
  }

  #accountOf(peer: string): Account {
    const account = this.#accounts.get(peer) ?? { debtMs: 0, missed: 0 };
    this.#accounts.set(peer, account);
    return account;
  }
}

const graceOf = (roundMs: number): number => Math.max(MIN_GRACE_MS, GRACE_SHARE * roundMs);
const creditOf = (roundMs: number): number => Math.max(MIN_CREDIT_MS, CREDIT_ROUNDS * roundMs);
