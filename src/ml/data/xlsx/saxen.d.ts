/** Types for the part of the XML parser that is used here. It has none of its own. */
declare module 'saxen' {
  export class Parser {
    on(
      event: 'openTag',
      listen: (name: string, attributes: () => Readonly<Record<string, string>> | false) => void,
    ): this;
    on(event: 'closeTag' | 'text' | 'cdata', listen: (nameOrText: string) => void): this;
    /** Parses the next part of a document. @throws if it is not well-formed */
    write(xml: string): this;
    end(): void;
  }
  /** Replaces entities such as `&amp;`. */
  export function decode(text: string): string;
}
