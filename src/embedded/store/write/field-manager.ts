import type { FieldManager } from '../../field-functions.ts';
import { timeText } from '../../json.ts';
import type { WriteOptions } from '../../objects.ts';
import { apiVersionOf, type Resource } from '../../resource.ts';
import type { StoreContext } from '../context.ts';

/** The owner of the fields that a write changes. */
export const fieldManagerOf = (
  { clock }: StoreContext,
  resource: Resource,
  { fieldManager = 'unknown', subresource }: WriteOptions,
): FieldManager => ({
  manager: fieldManager,
  apiVersion: apiVersionOf(resource),
  time: timeText(clock.now()),
  ...(subresource === undefined ? {} : { subresource }),
  ...(resource.hasStatus ? { ignores: [subresource === 'status' ? 'spec' : 'status'] } : {}),
});
