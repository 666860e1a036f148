// Computation graphs of standard ONNX operators, their gradients, and executors: onnxruntime, WebGPU and TensorFlow.js. It knows no model.
// It imports base, codec, disk, simd and threads. Other modules import only this file. onnxruntime is loaded only when it is asked for.

export { cutBeforeBackward } from './backward-pass.ts';
export { GraphBuilder } from './builder.ts';
export { gradientsOf } from './gradients.ts';
export {
  type Device,
  type DeviceTensor,
  type Executor,
  ExecutorLimitError,
  type Graph,
  isOnDevice,
  type LoadOptions,
  type Quantization,
  type Session,
  type Tensor,
  type Value,
} from './graph.ts';
export { encodeOnnx, ONNX_TYPES, type OnnxNode, type OnnxTensor, type OnnxValue } from './onnx-protobuf.ts';
export { convertedBytes, removeConverted } from './onnxruntime/converted-weights.ts';
export { loadOnnxRuntime } from './onnxruntime/executor.ts';
export { formatOf, memoryBytesOf } from './onnxruntime/matrix-format.ts';
export { removeUnfinished } from './onnxruntime/weight-cache.ts';
export { elementsOf, FLOAT_BYTES, type FloatType, readFloats, type StoredTensor, toFloat32 } from './stored-tensor.ts';
export { exactExecutor, tensorFlowExecutor } from './tensorflow/executor.ts';
export { loadWebGpu } from './webgpu/executor.ts';
