/** JSON output of commands: one document with a version and stable fields. */

/** Version of the output format. Within a version fields are added, never changed or removed. */
const outputVersion = 'murmuration.dev/output/v1';

/** `{apiVersion, kind, ...fields}` with a final newline. */
export const jsonText = (kind: string, fields: object, indent = 2): string =>
  `${JSON.stringify({ apiVersion: outputVersion, kind, ...fields }, null, indent)}\n`;

/** Writes {@link jsonText} to a stream. */
export function printJson(out: { write(text: string): unknown }, kind: string, fields: object): void {
  out.write(jsonText(kind, fields));
}
