import path from 'node:path';
import type { TrainingModel } from '../../../network/membership/index.ts';
import type { ValidatorContext } from '../../context/context.ts';
import type { StoredVersions } from '../../replicas/stored-versions.ts';
import { EVALUATE_MS } from '../measuring/evaluation-turns.ts';
import { RunKeeper } from './run-keeper.ts';
import { runFile } from './run-record.ts';

/** How long a validator with an empty volume waits to hear which version is approved. The history decides alone after 10 s. */
const APPROVED_WAIT_MS = 30_000;
const POLL_MS = 200;
/** A colleague needs the next report, and its own next look at the rows. */
const GO_BACK_MS = 3 * EVALUATE_MS;

/** @returns what makes the keeper of a task. It is given the task's model, as in the newest charter */
export function buildRuns(
  { state, charter, roster, world, log }: Pick<ValidatorContext, 'world' | 'log' | 'state' | 'charter' | 'roster'>,
  stored: StoredVersions,
): (model: () => TrainingModel) => RunKeeper {
  const approvedInstead = async (model: TrainingModel, signal: AbortSignal) => {
    const { uid } = model;
    const until = world.monotonic() + APPROVED_WAIT_MS;
    const isUnknown = (): boolean => stored.candidate(uid) !== undefined && stored.approved(uid) === undefined;
    while (isUnknown() && world.monotonic() < until) await world.sleep(POLL_MS, signal);
    const approved = stored.approved(uid);
    if (approved === undefined || approved.cid.equals(stored.candidate(uid)?.cid)) return undefined;
    // Within a run, the history follows the best version a moment later.
    const isOfEarlierRun = approved.age < (state.history.of(uid).run?.from ?? 0);
    return isOfEarlierRun || approved.cid.equals(stored.pinned(model)?.cid) ? approved : undefined;
  };
  return (model) => {
    const { uid, name } = model();
    return new RunKeeper({
      model,
      file: runFile(world.disk, path.join(state.checkpoints(uid), 'run')),
      stored,
      async findNewest(signal) {
        const cid = stored.certified(uid).find((version) => state.chunks.has(version.cid))?.cid;
        return cid && { cid, manifest: await stored.manifest(cid, signal) };
      },
      approvedInstead: (signal) => approvedInstead(model(), signal),
      isJoint: () => charter()?.joint !== undefined,
      untilOthersGoBack: (signal) => world.sleep(roster.trainersOf(uid).others().length > 0 ? GO_BACK_MS : 0, signal),
      log: log.child({ model: name }),
    });
  };
}
