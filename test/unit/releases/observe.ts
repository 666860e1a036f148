/** What must not change between releases. record.ts runs these functions in a release, and the tests run them in this checkout. */

import { API_VERSION, KINDS, type Kind, type KindName, TrainingSpec, writtenFormOf } from '../../../src/api/index.ts';
import { sha256OfJson } from '../../../src/ml/learning/index.ts';
import { agreedSpecOf, modelProblems } from '../../../src/network/joint/index.ts';
import { storedMeaningOf } from '../../../src/operator/migrate/stored-model.ts';
import { trainingRunOf } from '../../../src/validator/learn/run/training-run.ts';
import { auditedSpec, machine, type SpecChanges } from '../../fault/audits/machine.ts';

/** A new object, or an update of one. */
export interface Written {
  readonly title: string;
  readonly kind: KindName;
  readonly name?: string;
  readonly spec: unknown;
  readonly before?: unknown;
}

/** The spec with its defaults, as the API server stores it. Undefined if it is refused. */
export function storedSpec({ kind, name, spec, before }: Written): unknown {
  const { schema, violatedTransitions }: Kind = KINDS[kind];
  const metadata = { name: name ?? (kind === 'StakeKeyReservation' ? 'a'.repeat(64) : 'one') };
  const parsed = (spec: unknown): unknown =>
    (schema.safeParse({ apiVersion: API_VERSION, kind, metadata, spec }).data as { spec: unknown } | undefined)?.spec;
  const stored = parsed(spec);
  if (stored === undefined || before === undefined) return stored;
  return violatedTransitions({ spec: stored }, { spec: parsed(before) }).length === 0 ? stored : undefined;
}

/** The digests by which validators and owners recognise a Model whose spec is complete. Undefined if it is not trained. */
export function digestsOf(stored: unknown): object | undefined {
  const spec = TrainingSpec.safeParse(stored).data;
  if (spec === undefined) return undefined;
  const { sha256 } = trainingRunOf(spec, { columns: 6, classes: 3, scaling: { factor: 1 } }, '');
  const form = writtenFormOf(storedMeaningOf(spec));
  const agreed = agreedSpecOf(form.spec, 'agreement', form.metadata).spec;
  return {
    spec: sha256.spec,
    validation: sha256.validation,
    ...(modelProblems(agreed).length === 0 && { agreed: sha256OfJson(agreed) }),
  };
}

/** The terms of an audited update, and the digest of the weights after it. They cover split, scaling, batches and arithmetic. */
export async function firstUpdate(changes: SpecChanges): Promise<object> {
  // So it is computed while a validator of release 0.6.0 is in the fleet, and for evidence from that time.
  const { engine, work } = await machine({ spec: auditedSpec(changes), isPublic: true });
  const { terms, claim } = work();
  engine.dispose();
  return { terms, end: claim.end };
}
