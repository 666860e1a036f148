/** Compares the status of a Model with what a client sees. */
import { AssertionError, ok } from 'node:assert/strict';
import { condition, eventually } from '../cluster.ts';
import { type Answer, type Life, TEST_ROWS } from './life.ts';
import { BEST_ACCURACY, type Row } from './table.ts';

/** About five standard errors of the difference between two honest accuracies. */
const toleranceOf = (testRows: number): number => 2.8 / Math.sqrt(testRows);

const accuracyOf = ({ predictions, classes }: Answer, rows: readonly Row[]): number =>
  predictions.filter((row, at) => classes[row.indexOf(Math.max(...row))] === rows[at]!.label).length / rows.length;

/** The served version, and its answer for the unseen rows. A version can be replaced and deleted before it is asked. */
export const servedAnswer = (life: Life) =>
  eventually('an answer of the served version', 120, async () => {
    const version = await life.until(
      'a served version',
      ({ servedVersion }) => servedVersion?.metrics && servedVersion,
    );
    return { version, answer: (await life.ask(life.unseen, version.age))[0]! };
  });

/** This Model keeps training, so a better version can appear between reading the status and asking. Then both are repeated. */
async function checkAnsweringVersion(life: Life): Promise<void> {
  const uncertified: Answer['version'][] = [];
  await eventually('every answer to come from the version of the status', 120, async () => {
    const served = await life.until('a served version', ({ servedVersion }) => servedVersion);
    const versions = (await life.ask(life.unseen.slice(0, 1))).map(({ version }) => version);
    uncertified.push(...versions.filter(({ cid }) => cid === undefined));
    return versions.every(({ cid }) => cid === served.cid);
  });
  ok(uncertified.length === 0, `weights in training have answered: ${JSON.stringify(uncertified)}`);
}

/** Ready means an answer at the first try, new versions are certified, and their metrics hold on unseen rows. Returns the figures. */
export async function checkStatus(life: Life): Promise<string> {
  await life.ready();
  await life.ask(life.unseen.slice(0, 1));

  const before = (await life.model()).status?.updates ?? 0;
  let highest = 0;
  await life.until('a new version', ({ accuracy, version }) => {
    highest = Math.max(highest, Number(accuracy ?? 0));
    return highest > 0 && (version?.age ?? 0) > before;
  });
  await checkAnsweringVersion(life);
  const model = await life.model();
  // Nobody knows the rows that restored weights were trained on. The status has to say so, or to be right.
  if (life.written.from !== undefined && condition(model, 'HeldOut').status === 'Unknown') return 'HeldOut is Unknown';
  const tolerance = toleranceOf(model.status?.heldOut?.testRows ?? TEST_ROWS);
  ok(highest < BEST_ACCURACY + tolerance, `the status has the accuracy ${highest}, but ${BEST_ACCURACY} is possible`);

  const { version, answer } = await servedAnswer(life);
  const [reported, seen] = [Number(version.metrics?.accuracy), accuracyOf(answer, life.unseen)];
  const figures = `accuracy ${reported} in the status and ${seen} on unseen rows`;
  ok(Math.abs(reported - seen) < tolerance, `version ${version.age} has the ${figures}`);
  return figures;
}

/** Fails if a request fails during a change of fleets that are awake, or if weights in training answer in place of a version. */
export async function withoutFailedRequests(life: Life, change: () => Promise<void>): Promise<void> {
  const mayFail = life.state !== 'awake';
  let isOver = false;
  const failures: unknown[] = [];
  const hasVersion = (await life.model()).status?.servedVersion !== undefined;
  const asking = eventually('the change to end', 600, async () => {
    if (life.isComingToRest) return isOver;
    try {
      for (const { version } of await life.ask(life.unseen.slice(0, 1)))
        ok(!hasVersion || version.cid !== undefined, 'weights in training have answered');
    } catch (error) {
      if (!mayFail || error instanceof AssertionError) failures.push(error);
    }
    return isOver;
  });
  try {
    await change();
  } finally {
    isOver = true;
    await asking;
  }
  ok(failures.length === 0, `${failures.length} requests failed: ${failures[0]}`);
}
