import type { Report } from './messages.ts';

/**
 * The CID of a result, once for each owner whose final figures of it are in the report. Figures are final when they have their intervals.
 * For example, if the sender and one other owner have measured version A, that gives [A, A]. So the list grows with each owner that finishes.
 */
export function finalResultsIn(report: Report | undefined): readonly string[] {
  const { models = [], owners = [] } = report ?? {};
  const results = [
    ...models.map(({ result, best }) => result ?? best),
    ...owners.flatMap((owner) => owner.models.map(({ result }) => result)),
  ];
  return results.flatMap((result) => (result?.certainty === undefined ? [] : result.cid));
}
