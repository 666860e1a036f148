import { Document, Scalar, visit } from 'yaml';

/** Numbers as Go reads them once their underscores are removed, such as `0X1F`, `0b1` and `+.5`. */
const GO_NUMBER = /^[-+]?(0[xob][-+]?[0-9a-f]+|(\d+(\.\d*)?|\.\d+)(e[-+]?\d+)?)$/i;
/** Line breaks of YAML 1.1, and characters that it does not allow in a file. */
const UNPRINTABLE = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;

/** In a flow collection, `?` ends a plain scalar of YAML 1.1, and `:` cannot begin one. Go refuses some tabs in blocks. */
const needsQuotes = (text: string): boolean =>
  GO_NUMBER.test(text.replaceAll('_', '')) || /[?\t\n]|^:|^=$/.test(text) || text.search(UNPRINTABLE) >= 0;

/**
 * YAML that means the same in YAML 1.2 and to kubectl, which reads YAML 1.1. There, `yes`, `NO` and `y` are booleans.
 * @param isCompact whether each object in a list gets one line
 * @param hasShortLists whether each list gets one line
 */
export function yamlText(value: unknown, { isCompact = false, hasShortLists = false } = {}): string {
  const document = new Document(value, { compat: 'yaml-1.1', aliasDuplicateObjects: false });
  visit(document, {
    Map(key, node) {
      if (isCompact && typeof key === 'number') node.flow = true;
    },
    Seq(_, node) {
      if (hasShortLists) node.flow = true;
    },
    Scalar(_, node) {
      if (typeof node.value === 'string' && needsQuotes(node.value)) node.type = Scalar.QUOTE_DOUBLE;
    },
  });
  return document
    .toString({ lineWidth: 0, doubleQuotedAsJSON: true })
    .replaceAll(UNPRINTABLE, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
