/** A `WebAssembly.Memory`. */
export interface WasmMemory {
  readonly buffer: ArrayBuffer;
}

/** The part of the global `WebAssembly` that is used here. TypeScript declares it only together with all interfaces of browsers. */
interface WasmEngine {
  readonly Memory: new (pages: { readonly initial: number; readonly maximum: number }) => WasmMemory;
  readonly Module: new (program: Uint8Array) => object;
  readonly Instance: new (
    module: object,
    imports: { readonly env: { readonly memory: WasmMemory } },
  ) => { readonly exports: Readonly<Record<string, unknown>> };
  readonly validate: (program: Uint8Array) => boolean;
}

const PAGE_BYTES = 65_536;
/** Maximum number of pages in a memory. */
const MAX_PAGES = 65_536;

const engine = (): WasmEngine => (globalThis as unknown as { readonly WebAssembly: WasmEngine }).WebAssembly;

/** Allocates `bytes` zeroed bytes. Returns undefined above the 4 GiB that wasm32 can address. */
export function createMemory(bytes: number): WasmMemory | undefined {
  const pages = Math.ceil(bytes / PAGE_BYTES);
  return pages > MAX_PAGES ? undefined : new (engine().Memory)({ initial: pages, maximum: pages });
}

/**
 * Instantiates a module from `assemble` with the given memory.
 * @returns its function; undefined if this processor lacks one of the instructions
 */
export function instantiate(program: Uint8Array, memory: WasmMemory): unknown {
  const { validate, Module, Instance } = engine();
  return validate(program) ? new Instance(new Module(program), { env: { memory } }).exports.run : undefined;
}
