#!/bin/sh
# vulkan.sh RUNTIME ROOT: gathers in ROOT what Vulkan needs and RUNTIME lacks: the loader, vulkaninfo,
# Mesa's drivers for AMD and Intel, and the libraries that NVIDIA's driver loads. That driver comes
# from the node. Mesa's software device is left out, so that nothing can fall back to it.
set -eu
runtime=$1 root=$2
libraries=/usr/lib/x86_64-linux-gnu
manifests=/usr/share/vulkan/icd.d
mkdir -p "$root/usr/bin" "$root$libraries" "$root$manifests" "$root/etc/vulkan/icd.d" "$root/usr/share/glvnd/egl_vendor.d"
cp /usr/bin/vulkaninfo "$root/usr/bin/"
for name in libvulkan.so.1 libEGL.so.1 libXext.so.6 libvulkan_radeon.so libvulkan_intel.so; do
  cp -L "$libraries/$name" "$root$libraries/"
done
cp "$manifests"/radeon_icd*.json "$manifests"/intel_icd*.json "$root$manifests/"
ldd "$root/usr/bin/vulkaninfo" "$root$libraries"/* | sed -n 's/.* => \(\/[^ ]*\).*/\1/p' | sort -u | while read -r library; do
  [ -e "$runtime$library" ] || cp -L "$library" "$root$libraries/"
done
# Some container runtimes mount NVIDIA's libraries without these manifests. The others mount theirs over them.
echo '{"file_format_version": "1.0.0", "ICD": {"library_path": "libGLX_nvidia.so.0", "api_version": "1.3.0"}}' \
  > "$root/etc/vulkan/icd.d/nvidia_icd.json"
echo '{"file_format_version": "1.0.0", "ICD": {"library_path": "libEGL_nvidia.so.0"}}' \
  > "$root/usr/share/glvnd/egl_vendor.d/10_nvidia.json"
