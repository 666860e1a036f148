/** The message of anything that was thrown. */
export const errorMessage = (thrown: unknown): string => (thrown instanceof Error ? thrown.message : String(thrown));

/** Anything that was thrown, as an Error. */
export const toError = (thrown: unknown): Error => (thrown instanceof Error ? thrown : new Error(String(thrown)));

/** The start of an error's message. For errors that may quote what a peer sent. */
export const shortErrorMessage = (thrown: unknown): string => errorMessage(thrown).slice(0, 200);
