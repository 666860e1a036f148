import type { Writer } from '../../field-functions.ts';
import { timeText } from '../../json.ts';
import type { WriteOptions } from '../../objects.ts';
import { apiVersionOf, type Resource } from '../../resource.ts';
import type { Core } from '../core.ts';

/** The owner of the fields that a write changes. */
export const writerOf = (
  { clock }: Core,
  resource: Resource,
  { fieldManager = 'unknown', subresource }: WriteOptions,
): Writer => ({
  manager: fieldManager,
  apiVersion: apiVersionOf(resource),
  time: timeText(clock.now()),
  ...(subresource === undefined ? {} : { subresource }),
  ...(resource.hasStatus ? { ignores: [subresource === 'status' ? 'spec' : 'status'] } : {}),
});
