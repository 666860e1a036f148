/** Appended to every message that suggests deleting a ValidatorNode. */
export const DELETION_WARNING =
  'Deleting a ValidatorNode deletes its keys and its volume, with all that only it holds, unless its storage.retain is Retain.';
