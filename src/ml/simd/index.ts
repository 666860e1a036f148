// An assembler for WebAssembly SIMD, with loops over elements and the product of matrices. They work on a memory that is passed in.
// Other modules import only this file. It imports no other module.
export * from './elementwise.ts';
export * from './multiply.ts';
export * from './wasm-code.ts';
export * from './wasm-engine.ts';
