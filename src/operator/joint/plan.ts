import { LABELS, REASONS, readSpec } from '../../api/index.ts';
import { controllerOf, keyOf, Pod, Service } from '../../lib/kube/index.ts';
import { fromAgreed, signedModelOf } from '../../network/joint/index.ts';
import { modelsOf, standsFor, type TermsModel } from '../agreements/terms.ts';
import { Model } from '../kinds.ts';
import { formPatchOf } from '../objects/effective-spec.ts';
import { type Action, adoption, deletion } from '../reconcile/action.ts';
import { type DesiredCondition, falseCondition, trueCondition } from '../reconcile/conditions.ts';
import { buildModel } from './children/model.ts';
import { buildSeatService, isOwnService } from './children/service.ts';
import { agreementOf } from './seats.ts';
import type { JointWorld, SeatsWorld } from './world.ts';

/** Creates the Services of seats and the Models of the agreement. Models are never deleted, since their versions would go with them. */
export const planJoint = (world: JointWorld): readonly Action[] => [
  ...planSeats(world),
  ...modelStates(world).flatMap(({ action }) => action ?? []),
];

/** Exposes the seats. */
export const planSeats = (world: SeatsWorld): readonly Action[] => [...planServices(world), ...planLabels(world)];

function planServices({ network, seats, services }: SeatsWorld): readonly Action[] {
  const wanted = seats.flatMap(({ spec, node, service }) => {
    // A Service outlasts its validator, so that it keeps its address.
    const isEarly = service === undefined && node?.spec.network !== network.metadata.name;
    const object = isEarly ? undefined : buildSeatService(network, spec);
    return object === undefined ? [] : [{ object, service }];
  });
  const writes = wanted.flatMap(({ object, service }): readonly Action[] => {
    if (service === undefined) return [{ do: 'apply', kind: Service, object }];
    if (!isOwnService(service, network) || service.metadata.deletionTimestamp !== undefined) return [];
    if (controllerOf(service)?.uid !== network.metadata.uid) return [adoption(Service, service, network)];
    // Also finds annotations and a node port that the spec no longer has. Nothing is sent if all is as it should be.
    return [{ do: 'apply', kind: Service, object }];
  });
  const unwanted = services.filter(
    ({ metadata }) =>
      metadata.deletionTimestamp === undefined && !wanted.some(({ object }) => object.metadata.name === metadata.name),
  );
  return [...writes, ...unwanted.map((service) => deletion(Service, service))];
}

/** The NetworkPolicy of the chart opens the joint port of pods with this label. It is patched, so that no pod is replaced. */
function planLabels({ seats, validators }: SeatsWorld): readonly Action[] {
  const exposed = new Set(
    seats.flatMap(({ spec }) => ((spec.address ?? spec.service) === undefined ? [] : [spec.node])),
  );
  return validators.flatMap(({ pod }) => (pod === undefined ? [] : labelled(pod, exposed.has(pod.metadata.name))));
}

/** The action that adds or removes the label of an exposed seat, if that is needed. */
export function labelled(pod: Pod, isExposed: boolean): readonly Action[] {
  if (isExposed === (pod.metadata.labels?.[LABELS.exposedSeat] !== undefined)) return [];
  const patch = { metadata: { labels: { [LABELS.exposedSeat]: isExposed ? 'true' : null } } };
  return [{ do: 'patch', kind: Pod, key: keyOf(pod), patch }];
}

interface ModelState {
  readonly agreed: TermsModel;
  readonly is: 'current' | 'changing' | 'taken' | 'unreadable';
  readonly action?: Action;
  /** Why this release cannot read it. */
  readonly problem?: string;
}

function modelStates(world: JointWorld): readonly ModelState[] {
  const { network, models } = world;
  const agreement = agreementOf(world);
  return (agreement === undefined ? [] : modelsOf(agreement)).map((agreed): ModelState => {
    const { problem } = readSpec(fromAgreed(agreed.spec));
    if (problem !== undefined) return { agreed, is: 'unreadable', problem };
    const model = models.find(({ metadata }) => metadata.name === agreed.name);
    if (model === undefined)
      return { agreed, is: 'changing', action: { do: 'create', kind: Model, object: buildModel(network, agreed) } };
    if (model.metadata.deletionTimestamp !== undefined) return { agreed, is: 'changing' };
    if (!standsFor(model, agreed) || model.spec.network !== network.metadata.name) return { agreed, is: 'taken' };
    const patch = formPatchOf(model, signedModelOf(agreed, model.spec));
    if (patch === undefined) return { agreed, is: 'current' };
    return { agreed, is: 'changing', action: { do: 'patch', kind: Model, key: keyOf(model), patch } };
  });
}

/** Whether each agreed model has its Model. */
export function modelsCondition(world: JointWorld): DesiredCondition {
  if (agreementOf(world) === undefined)
    return falseCondition('ModelsCreated', REASONS.NoAgreement, 'No agreement is in force.');
  const states = modelStates(world);
  const unreadable = states.find(({ is }) => is === 'unreadable');
  if (unreadable !== undefined) {
    const message = `Model ${unreadable.agreed.name} of the agreement: ${unreadable.problem}. Upgrade the operator.`;
    return falseCondition('ModelsCreated', REASONS.SpecInvalid, message);
  }
  const taken = states.find(({ is }) => is === 'taken')?.agreed.name;
  if (taken !== undefined) {
    return falseCondition(
      'ModelsCreated',
      REASONS.NameTaken,
      `Model ${taken} exists, but is not the model of the agreement. Delete it with kubectl delete mdl ${taken}; the agreed one is then created.`,
    );
  }
  const changing = states.find(({ is }) => is === 'changing')?.agreed.name;
  return changing === undefined
    ? trueCondition(
        'ModelsCreated',
        REASONS.Reconciled,
        `All ${states.length} models of the agreement have their Models.`,
      )
    : falseCondition('ModelsCreated', REASONS.InProgress, `Model ${changing} is being created or changed.`);
}
