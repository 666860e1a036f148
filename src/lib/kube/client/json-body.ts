/** An escaped backslash, an unpaired surrogate as JSON.stringify writes it, or a character that YAML forbids or takes for a line break. */
const NOT_YAML = /\\\\|\\ud[89a-f][0-9a-f]{2}|[\u007f-\u009f\u2028\u2029\ufffe\uffff]/g;

/** JSON that means the same in YAML, as which the API server reads the body of an apply. Otherwise one character could fail the write. */
export const jsonBody = (body: unknown): string =>
  JSON.stringify(body).replace(NOT_YAML, (found) => {
    if (found === '\\\\') return found;
    return found.length > 1 ? '\\ufffd' : `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
