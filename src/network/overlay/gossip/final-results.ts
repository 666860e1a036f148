import type { Report } from './messages.ts';

/** The CIDs of the results whose final figures a report has: once for the sender, and once for each other owner that it tells of. */
export function finalResultsIn(report: Report | undefined): readonly string[] {
  const { models = [], owners = [] } = report ?? {};
  const results = [
    ...models.map(({ result, best }) => result ?? best),
    ...owners.flatMap((owner) => owner.models.map(({ result }) => result)),
  ];
  return results.flatMap((result) => (result?.certainty === undefined ? [] : result.cid));
}
