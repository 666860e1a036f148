/**
 * Events exist in two API groups with different field names. The form of the core group is stored, and converted for
 * events.k8s.io.
 */

import type { Cause } from '../cause.ts';
import { invalidValue, required } from '../fields/schema/causes.ts';
import type { Fields, KubeObject } from '../json.ts';
import type { Column, Resource } from '../resource.ts';
import { ageText } from './age.ts';
import { as, NAME, number, text, wide } from './columns.ts';

interface Event {
  readonly type?: string;
  readonly reason?: string;
  readonly message?: string;
  readonly count?: number;
  readonly firstTimestamp?: string;
  readonly lastTimestamp?: string;
  readonly eventTime?: string;
  readonly series?: { readonly count: number; readonly lastObservedTime: string };
  readonly action?: string;
  readonly involvedObject: {
    readonly namespace?: string;
    readonly kind?: string;
    readonly name?: string;
    readonly fieldPath?: string;
  };
  readonly source?: { readonly component?: string; readonly host?: string };
  readonly reportingComponent?: string;
  readonly reportingInstance?: string;
}

/** Required fields of new events in events.k8s.io. */
const REQUIRED = ['reportingComponent', 'reportingInstance', 'action', 'reason'] as const;

/** Validates an event. Errors use the field names of the core group for both forms. */
export function validateEvent(object: KubeObject): readonly Cause[] {
  const { involvedObject, eventTime, ...event } = as<Event>(object);
  const { namespace = '' } = object.metadata;
  const about = involvedObject.namespace ?? '';
  const isSameNamespace = about === namespace || (about === '' && ['default', 'kube-system'].includes(namespace));
  return [
    ...(isSameNamespace ? [] : [invalidValue('involvedObject.namespace', about, 'does not match event.namespace')]),
    ...(eventTime === undefined ? [] : REQUIRED.filter((field) => !event[field]).map((field) => required(field))),
  ];
}

export function validateEventsV1(object: KubeObject, before: KubeObject | undefined): readonly Cause[] {
  const event = storedAsCore.store(object) as unknown as KubeObject & Event;
  const isKnown = event.type === 'Normal' || event.type === 'Warning';
  return [
    ...validateEvent(event),
    ...(isKnown || before !== undefined ? [] : [invalidValue('type', '', `has invalid value: ${event.type ?? ''}`)]),
  ];
}

/** Fields of events.k8s.io and their names in the core group. */
const NAMES: ReadonlyMap<string, string> = new Map([
  ['regarding', 'involvedObject'],
  ['note', 'message'],
  ['reportingController', 'reportingComponent'],
  ['deprecatedSource', 'source'],
  ['deprecatedFirstTimestamp', 'firstTimestamp'],
  ['deprecatedLastTimestamp', 'lastTimestamp'],
  ['deprecatedCount', 'count'],
]);
const CORE_NAMES: ReadonlyMap<string, string> = new Map([...NAMES].map(([name, core]) => [core, name]));

const renamed = (object: Fields, names: ReadonlyMap<string, string>, apiVersion: string): Fields => ({
  ...Object.fromEntries(Object.entries(object).map(([name, value]) => [names.get(name) ?? name, value])),
  apiVersion,
});

export const storedAsCore: NonNullable<Resource['storedAs']> = {
  group: '',
  version: 'v1',
  plural: 'events',
  store: (object) => renamed(object, NAMES, 'v1'),
  show: (object) => renamed(object, CORE_NAMES, 'events.k8s.io/v1'),
};

const REFERENCE_FIELDS = ['apiVersion', 'fieldPath', 'kind', 'name', 'namespace', 'resourceVersion', 'uid'];

export const eventFields = [
  ...REFERENCE_FIELDS.map((name) => `involvedObject.${name}`),
  'reason',
  'reportingComponent',
  'type',
];
export const eventsV1Fields = [
  ...REFERENCE_FIELDS.map((name) => `regarding.${name}`),
  'reason',
  'reportingController',
  'type',
];

const firstSeen = ({ firstTimestamp, eventTime }: Event, now: number): string =>
  ageText(firstTimestamp ?? eventTime, now);

const lastSeen = (event: Event, now: number): string =>
  ageText(event.series?.lastObservedTime ?? event.lastTimestamp ?? event.firstTimestamp ?? event.eventTime, now);

function sourceText({ source = {}, reportingComponent = '', reportingInstance = '' }: Event): string {
  const { component = '', host = '' } = source;
  const parts = component === '' && host === '' ? [reportingComponent, reportingInstance] : [component, host];
  return parts.filter((part) => part !== '').join(', ');
}

export const eventColumns: readonly Column[] = [
  text('Last Seen', 'Time of the last occurrence.', lastSeen),
  text<Event>('Type', 'Normal, or Warning.', ({ type }) => type ?? ''),
  text<Event>('Reason', 'Reason of the event.', ({ reason }) => reason ?? ''),
  text<Event>('Object', 'The object that the event is about.', ({ involvedObject: { kind = '', name } }) =>
    [kind.toLowerCase(), ...(name === undefined ? [] : [name])].join('/'),
  ),
  wide(
    text<Event>(
      'Subobject',
      'The part of the object, such as a container.',
      ({ involvedObject }) => involvedObject.fieldPath ?? '',
    ),
  ),
  wide(text('Source', 'The component that reported the event.', sourceText)),
  text<Event>('Message', 'Description of the event.', ({ message }) => (message ?? '').trim()),
  wide(text('First Seen', 'Time of the first occurrence.', firstSeen)),
  wide(number<Event>('Count', 'Number of occurrences.', ({ series, count }) => series?.count ?? count ?? 1)),
  wide(NAME),
];

export const eventsV1Columns: readonly Column[] = eventColumns.map((column) => ({
  ...column,
  cell: (object, now) => column.cell(storedAsCore.store(object) as KubeObject, now),
}));
