// Pipeline parallelism: how the layers of a model are divided into stages, the calls that a stage answers, and the driver that sends
// activations through the holders of the stages. Network, clock and random numbers are passed in. Other modules import only this file.

export { Driver, type DriverOptions } from './driver.ts';
export { type Holder, Holders } from './holders.ts';
export * from './messages.ts';
export * from './stage-storage.ts';
export * from './stages.ts';
export * from './types.ts';
