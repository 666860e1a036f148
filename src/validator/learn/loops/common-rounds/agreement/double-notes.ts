/** Finds the seats that have signed two notes for one turn. Pure. */
import { type RoundLie, slotOf } from '../../../../../network/membership/index.ts';
import { type Evidence, evidenceOf } from '../../../../../network/trust/index.ts';
import { type Group, voterOf } from './group.ts';
import type { Notary, Signed } from './notes.ts';

/** On a chain, two notes are a double vote of the stake key. */
export type Lie = RoundLie | Evidence;

const signedOf = ({ envelope: { body, signature } }: Signed) => ({ body, signature });

/** The proofs that a note gives together with known ones. A proposal also shows the offers that its author has got. */
export function doubleNotesIn(note: Signed, known: () => readonly Signed[], group: Group, notary: Notary): Lie[] {
  const { facts } = group;
  if (facts === undefined) return [];
  const offers = note.kind === 'proposal' ? note.offers.flatMap((envelope) => notary.open(envelope) ?? []) : [];
  return [note, ...offers].flatMap((one): Lie | Lie[] => {
    const { author, kind, envelope } = one;
    const slot = voterOf(group, author) && slotOf(one);
    const contradicts = (other: Signed): boolean =>
      other.author === author &&
      other.kind === kind &&
      slotOf(other) === slot &&
      Buffer.compare(other.envelope.body, envelope.body) !== 0;
    const other = slot === undefined ? undefined : known().find(contradicts);
    if (other === undefined) return [];
    const [first, second] = [notary.stakeIn(other), notary.stakeIn(one)];
    if (first && second) return evidenceOf(first, second) ?? [];
    return [{ v: 1, reason: 'DoubleNote', seat: { ...facts, author }, notes: [signedOf(other), signedOf(one)] }];
  });
}
