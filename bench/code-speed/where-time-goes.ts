/** Divides the time of one member by what its code has noted. Pure. */

/** One task of the code, in seconds since the first round began. */
export interface Span {
  readonly work: 'train' | 'evaluate';
  readonly round: number;
  readonly began: number;
  readonly ended: number;
}

/** In seconds. They add up to the time until the certificate. */
export interface Times {
  readonly training: number;
  /** One for each round. */
  readonly evaluations: number;
  /** For the guard, for votes, and to measure versions. */
  readonly furtherEvaluations: number;
  /** From the end of the own training until the last partner of the round had trained. */
  readonly partners: number;
  /** From then until the average was evaluated: frames, transfers, judging, merging, and the wait for a deadline. */
  readonly exchange: number;
  /** From then until the next round began: polls, proposals and the pace. */
  readonly between: number;
  /** From the end of the version's round until its certificate. Training goes on meanwhile. */
  readonly votes: number;
}

/** The times of the first member, until the version of this round was certified. */
export function timesOf(spans: readonly (readonly Span[])[], round: number, certifiedAt: number): Times {
  const [own = [], ...others] = spans;
  const trainedAt = others.flat().flatMap(({ work, ended }) => (work === 'train' ? ended : []));
  const times = { training: 0, evaluations: 0, furtherEvaluations: 0, partners: 0, exchange: 0, between: 0 };
  let last: Span | undefined;
  for (const span of own.filter(({ began }) => began >= 0)) {
    if (span.work === 'train' && span.round > round) break;
    const [seconds, idleSince] = [span.ended - span.began, last?.ended ?? 0];
    const partnersEndAt = Math.max(idleSince, ...trainedAt.filter((time) => time < span.began));
    const isFirstEvaluation = span.work === 'evaluate' && last?.work === 'train';
    if (span.work === 'train') {
      times.training += seconds;
      times.between += span.began - idleSince;
    } else {
      times[isFirstEvaluation ? 'evaluations' : 'furtherEvaluations'] += seconds;
      times.partners += partnersEndAt - idleSince;
      times.exchange += span.began - partnersEndAt;
    }
    last = span;
  }
  return { ...times, votes: certifiedAt - (last?.ended ?? 0) };
}
