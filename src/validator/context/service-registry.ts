import type { Service, Services } from '../service.ts';

/** Lets a service call the hooks of all others, such as `report` or `blocksInUse`, including those of services that are built after it. */
export class ServiceRegistry {
  #services: readonly Service[] | undefined;

  /** @throws Error while services are being built. With a part of the list, blocks that are in use could be deleted */
  readonly all = (): readonly Service[] => {
    if (this.#services === undefined) throw new Error('the list of services was read before all of them were built');
    return this.#services;
  };

  register(services: Services): void {
    this.#services = Object.values(services).filter((service) => service !== undefined);
  }
}
