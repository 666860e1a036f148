/** Types of the functions in `fields/`. */

import type { Cause } from './cause.ts';
import type { KubeObject } from './json.ts';

/** The field manager of a write. */
export interface FieldManager {
  readonly manager: string;
  /** The `apiVersion` that the client used. */
  readonly apiVersion: string;
  /** RFC 3339, whole seconds. */
  readonly time: string;
  readonly subresource?: string;
  /**
   * Top-level fields that this write does not change, even if it includes them: `status` in a write to the object, `spec` in a
   * write to its status. The write does not own them either.
   */
  readonly ignores?: readonly string[];
}

/** The result of server-side apply. `conflicts` names fields that other managers own with other values. */
export interface ApplyResult {
  readonly object: KubeObject;
  readonly conflicts: readonly Cause[];
}
