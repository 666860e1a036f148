import { MalformedError } from '../../codec/index.ts';
import { encodeReport, type Report } from '../../overlay/index.ts';

/** Length to which messages are cut if the report is too large. */
const MAX_SHORT_MESSAGE = 120;

/**
 * Encodes a report within the limit of gossip, 16 KiB. What does not fit is left out, the least important first: buffer maps from
 * the end of the list, notes on data, the ends of long messages, reputation from the end, metrics, evidence. A missing map only means that others keep
 * their copies longer, and the operator keeps the notes that it knows.
 * @throws MalformedError when the report is invalid for another reason than its size
 */
export function encodeFitting(report: Report): Uint8Array {
  let candidate = report;
  for (;;) {
    try {
      return encodeReport(candidate);
    } catch (error) {
      const smaller = error instanceof MalformedError ? smallerThan(candidate) : undefined;
      if (smaller === undefined) throw error;
      candidate = smaller;
    }
  }
}

/** One step smaller; undefined when there is nothing left to leave out. */
function smallerThan(report: Report): Report | undefined {
  const { held, problems, models, reputation } = report;
  const isLong = [...problems, ...models.flatMap(({ problem }) => problem ?? [])].some(
    ({ message }) => message.length > MAX_SHORT_MESSAGE,
  );
  if (held.length > models.length) return { ...report, held: held.slice(0, -1) };
  if (models.some(({ notes }) => notes !== undefined)) {
    return { ...report, models: models.map(({ notes, ...model }) => model) };
  }
  if (isLong) {
    return {
      ...report,
      problems: problems.map(shortened),
      models: models.map((model) =>
        model.problem === undefined ? model : { ...model, problem: shortened(model.problem) },
      ),
    };
  }
  if (reputation.length > 0) return { ...report, reputation: reputation.slice(0, Math.floor(reputation.length / 2)) };
  if (models.some(({ metrics }) => metrics !== undefined)) {
    return { ...report, models: models.map(({ metrics, ...model }) => model) };
  }
  if (held.length > 0) return { ...report, held: held.slice(0, -1) };
  if (report.evidence !== undefined) {
    const { evidence, ...rest } = report;
    return rest;
  }
  return undefined;
}

const shortened = <P extends { readonly message: string }>(problem: P): P => ({
  ...problem,
  message: problem.message.slice(0, MAX_SHORT_MESSAGE),
});
