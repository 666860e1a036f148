/** Looks at a Model that `train` has written, again and again, for as long as it makes progress. */

import {
  awaitedMembersText,
  findCondition,
  isServer,
  MODEL_CONDITIONS,
  type Model,
  modelReasons,
  modelStateOf,
  type Problem,
  REASONS,
} from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { type Listed, listFleets } from '../../client/cluster/list.ts';
import { WaitNotes } from '../../client/cluster/wait-notes.ts';
import { failed, reasonOf } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import { deepEqual } from '../../lib/base/index.ts';
import { type FleetState, fleetState } from '../fleet/state.ts';
import type { Io } from '../io.ts';
import { problemsText } from '../render/fleet.ts';
import { isTransient } from '../up/follow.ts';
import type { Report } from '../up/show-steps.ts';
import { isObserved } from '../versions/serving-watch.ts';
import type { Ending } from './ending.ts';
import { hasRejections, isDeadlocked, rejectionError } from './refusals.ts';

const POLL_MS = 500;
/** The first versions from new data or code often fail at the gate, so only the last verdict is shown. */
const VERDICTS: readonly string[] = [REASONS.HeldBack, REASONS.PromotionRequired];
/** Until a new best version is measured, the verdict of the gate is about the one before it. */
const VERDICT_MS = 3000;
/** Validators that gossip may still come together, for example after a corrected file. */
const DEADLOCK_MS = 60_000;

/** The Model at one moment. Its status is about its present spec. */
export interface Look {
  readonly model: Model;
  readonly listed: Listed;
  /** Of the Model and the validators that train it. */
  readonly state: FleetState;
}

export class ModelWatch {
  readonly #written: Model;
  readonly #report: Report;
  readonly #io: Io;
  readonly #stages = new Set<string>();
  readonly #noted = new Set<string>();
  #advancedAt: number;
  #undecidedAt: number;
  #deadlockedAt: number | undefined;
  #awaited: string | undefined;

  constructor(written: Model, report: Report, io: Io) {
    this.#written = written;
    this.#report = report;
    this.#io = io;
    this.#advancedAt = io.now();
    this.#undecidedAt = io.now();
    // Unless a pin has to be removed, the advice about a lost version is to run this command.
    if (written.status?.serving?.policy !== 'pinned')
      this.#noted.add(`${written.metadata.name} ${REASONS.VersionLost}`);
  }

  /**
   * Ends once no new stage has been reached for `timeout` milliseconds.
   * @throws CommandError if the Model is deleted, gets other data or code, is cut short, or gets no version because validators reject each other
   */
  async *looks({ client, namespace }: Connection, timeout: number): AsyncGenerator<Look, void> {
    const io = this.#io;
    const notes = new WaitNotes({ now: io.now, note: this.#report.note });
    let last: Model | undefined;
    for (; io.now() - this.#advancedAt < timeout; await io.wait(POLL_MS, io.signal)) {
      const listed = await listFleets(client, namespace, io.signal).catch((error: unknown) => {
        if (!isTransient(error)) throw error;
        this.#report.say(`${reasonOf(error)} Trying again.`);
      });
      if (listed === undefined) continue;
      const model = currentOf(this.#written, listed);
      const now = client.serverTime(io.now());
      if (!isObserved(model)) {
        if (model.metadata.generation === this.#written.metadata.generation)
          notes.see(modelStateOf(model, listed.nodes, now));
        continue;
      }
      last = model;
      if (this.#isHopeless(model)) throw rejectionError(model);
      checkNotCutShort(model);
      this.#seeWait(model);
      const nodes = listed.nodes.filter(({ spec }) => spec.network === model.spec.network && !isServer({ spec }));
      yield { model, listed, state: fleetState({ models: [model], nodes, fleets: [], shards: [] }, now) };
    }
    if (hasRejections(last)) throw rejectionError(last);
  }

  #isHopeless(model: Model): boolean {
    const now = this.#io.now();
    this.#deadlockedAt = isDeadlocked(model) ? (this.#deadlockedAt ?? now) : undefined;
    return now - (this.#deadlockedAt ?? now) >= DEADLOCK_MS;
  }

  /** Whom the common round waited for at the last look, in whole sentences. */
  get awaitedMembers(): string | undefined {
    return this.#awaited;
  }

  /** With a quorum, the validators end a wait themselves, so its time does not count. */
  #seeWait({ status }: Model): void {
    const text = awaitedMembersText(status?.commonRounds);
    this.#awaited = text && printable(text);
    if (text !== undefined && !status?.commonRounds?.lacksQuorum) this.#advancedAt = this.#io.now();
  }

  /** Records how far the training is. @returns whether that is progress, since it has not been at this stage before */
  reach(stage: string): boolean {
    if (this.#stages.has(stage)) return false;
    this.#stages.add(stage);
    this.#advancedAt = this.#io.now();
    return true;
  }

  /** Prints each problem once. What a validator says about a Model is left out, since it may be about another one. */
  note(problems: readonly Problem[]): void {
    const keyOf = ({ name, reason }: Problem): string => `${name} ${reason}`;
    const fresh = problems
      .filter(({ kind, reason }) => (kind === 'Model' ? !VERDICTS.includes(reason) : !modelReasons.has(reason)))
      .filter((one) => !this.#noted.has(keyOf(one)));
    for (const one of fresh) this.#noted.add(keyOf(one));
    for (const line of problemsText(fresh)) this.#report.note(line);
  }

  /** Call it at each look. @param ending undefined while the training goes on @returns undefined unless it is final */
  settle(ending: Ending | undefined): Exclude<Ending['is'], 'waiting'> | undefined {
    if (ending?.is === 'heldBack') return this.#io.now() - this.#undecidedAt >= VERDICT_MS ? ending.is : undefined;
    this.#undecidedAt = this.#io.now();
    return ending?.is === 'waiting' ? undefined : ending?.is;
  }
}

function checkNotCutShort(model: Model): void {
  const { reason, message } = findCondition(model, MODEL_CONDITIONS.Learning) ?? {};
  if (reason === REASONS.PrivacyBudgetExceeded)
    throw failed(`The rows of Model ${model.metadata.name} have too little privacy budget left.`, message);
  if (reason === REASONS.StoppedForHarm || reason === REASONS.NothingTrained)
    throw failed(
      `Model ${model.metadata.name} has not been trained to its end. Any versions from before stay.`,
      message,
    );
}

function currentOf({ metadata, spec }: Model, { models }: Listed): Model {
  const model = models.find((one) => one.metadata.uid === metadata.uid);
  if (model === undefined) throw failed(`The Model ${metadata.name} was deleted.`, 'Run this again to create it.');
  const [what, field, isSame] =
    spec.code === undefined
      ? ['data', 'data.source', deepEqual(model.spec.data?.source, spec.data?.source)]
      : ['code', 'code.upload', model.spec.code?.upload?.cid === spec.code.upload?.cid];
  if (isSame) return model;
  throw failed(
    `Somebody else has changed the ${what} of the Model ${metadata.name}.`,
    `If it is managed in git, commit the ${field} that --dry-run prints, and run this again.`,
  );
}
