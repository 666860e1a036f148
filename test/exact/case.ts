/** A computation whose results must have the same bits on every machine. */
export interface Case {
  readonly name: string;
  /** @returns the results by their names, such as `training` and `answers` */
  run(isExact: boolean): Promise<Readonly<Record<string, readonly ArrayBufferView[]>>>;
}
