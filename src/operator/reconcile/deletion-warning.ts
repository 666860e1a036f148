/** Appended to every message that suggests deleting a ValidatorNode. */
export const DELETION_WARNING =
  'Deleting a ValidatorNode deletes its keys and its volume, unless they have a last copy or storage.retain is Retain.';
