// A Vulkan driver that passes all calls to the library DRIVER. It loses its device once the
// file FAULTS/lost exists, and fails the nth large allocation after FAULTS/full has got n bytes.
#include <dlfcn.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { VK_ERROR_OUT_OF_DEVICE_MEMORY = -2, VK_ERROR_DEVICE_LOST = -4 };
enum { LARGE_BYTES = 16 << 20 };
typedef struct { int type; const void *next; uint64_t size; } VkMemoryAllocateInfo;
typedef void *(*Lookup)(void *handle, const char *name);

static Lookup real_lookup;
static int (*real_submit)(void *, uint32_t, const void *, uint64_t);
static int (*real_allocate)(void *, const void *, const void *, void *);

static int submit(void *queue, uint32_t count, const void *work, uint64_t fence) {
  return access(FAULTS "/lost", F_OK) == 0 ? VK_ERROR_DEVICE_LOST : real_submit(queue, count, work, fence);
}

static int allocate(void *device, const VkMemoryAllocateInfo *info, const void *allocator, void *memory) {
  struct stat full;
  if (info->size >= LARGE_BYTES && stat(FAULTS "/full", &full) == 0 && full.st_size > 0) {
    if (truncate(FAULTS "/full", full.st_size - 1) != 0 || full.st_size == 1) return VK_ERROR_OUT_OF_DEVICE_MEMORY;
  }
  return real_allocate(device, info, allocator, memory);
}

static void *lookup(void *device, const char *name) {
  void *found = real_lookup(device, name);
  if (strcmp(name, "vkQueueSubmit") == 0) return real_submit = found, submit;
  if (strcmp(name, "vkAllocateMemory") == 0) return real_allocate = found, allocate;
  return strcmp(name, "vkGetDeviceProcAddr") == 0 ? lookup : found;
}

static void *exported(const char *name) { return dlsym(dlopen(DRIVER, RTLD_NOW), name); }

int vk_icdNegotiateLoaderICDInterfaceVersion(uint32_t *version) {
  return ((int (*)(uint32_t *))exported(__func__))(version);
}

void *vk_icdGetInstanceProcAddr(void *instance, const char *name) {
  void *found = ((Lookup)exported(__func__))(instance, name);
  if (strcmp(name, "vkGetDeviceProcAddr") == 0) return real_lookup = found, lookup;
  return strcmp(name, "vkGetInstanceProcAddr") == 0 ? vk_icdGetInstanceProcAddr : found;
}
