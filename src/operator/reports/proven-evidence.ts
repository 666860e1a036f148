import type { Charter } from '../../network/membership/index.ts';
import { type Evidence, EvidenceInbox, evidenceId, isAgainstMember, shownModelOf } from '../../network/trust/index.ts';

/** A double vote that is proven, as the status of a ValidatorNode shows it. */
export interface DoubleVote {
  readonly reason: 'DoubleVote';
  /** Id of the evidence. */
  readonly id: string;
  /** The stake key that has signed both votes. */
  readonly publicKey: string;
  /** Name of the model, or its uid if the charter no longer has it. */
  readonly model: string;
  readonly height: number;
  readonly versions: readonly [string, string];
}

/** Evidence against the stake keys of a network's members. It is verified, so it does not matter who reports it. */
export class ProvenEvidence {
  /** By stake key: the first that was received. */
  readonly #against = new Map<string, { readonly found: DoubleVote; readonly evidence: Evidence }>();
  readonly #inbox = new EvidenceInbox();

  /** Takes evidence from a report. @returns the stake keys that there was no evidence against before */
  add(reported: readonly Uint8Array[], charter: Charter): readonly string[] {
    return reported.flatMap((bytes) => {
      const evidence = this.#inbox.take(bytes);
      if (typeof evidence === 'string') return [];
      const found = doubleVoteOf(evidence, charter);
      if (found === undefined || this.#against.has(found.publicKey)) return [];
      this.#against.set(found.publicKey, { found, evidence });
      return [found.publicKey];
    });
  }

  /** Forgets keys that are no longer in the charter. */
  adopt({ members }: Charter): void {
    const keys = new Set(members.map(({ stakeKey }) => stakeKey));
    for (const key of this.#against.keys()) if (!keys.has(key)) this.#against.delete(key);
    this.#inbox.reset(); // evidence against a non-member may be against a member now
  }

  /** The double vote of a stake key; undefined if none is known. */
  against(publicKey: string): DoubleVote | undefined {
    return this.#against.get(publicKey)?.found;
  }

  /** One proof for each key. */
  get all(): readonly Evidence[] {
    return [...this.#against.values()].map(({ evidence }) => evidence);
  }
}

const UID = /^[0-9a-zA-Z-]{1,64}$/;

/** The name of a model, or its uid. The text in votes and reports may be anything, so it is shown only if it can be one. */
export function modelNameOf(uid: string, { models }: Charter): string {
  const model = models.find((one) => one.uid === uid)?.name ?? uid;
  return UID.test(model) ? model : 'unknown';
}

function doubleVoteOf(evidence: Evidence, charter: Charter): DoubleVote | undefined {
  if (!isAgainstMember(evidence, charter)) return undefined;
  const { a, b } = evidence;
  return {
    reason: 'DoubleVote',
    id: evidenceId(evidence),
    publicKey: a.vote.voter,
    model: shownModelOf(a.vote, (uid) => modelNameOf(uid, charter)),
    height: a.vote.age,
    versions: [a.vote.version, b.vote.version],
  };
}
