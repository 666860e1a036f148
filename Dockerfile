# The images of Murmuration:
#   murmuration             operator and validator; WebAssembly, and onnxruntime for pretrained models
#   murmuration-tensorflow  native TensorFlow on the CPU instead
#   murmuration-gpu         onnxruntime on GPUs through Vulkan, and native TensorFlow on NVIDIA GPUs
#   murmuration-python      Python, NumPy and your requirements, for the training pods of your own code
# docker build --target murmuration --tag murmuration .
# Only what every builder knows is used, so that BuildKit is not needed.
ARG NODE_IMAGE=node:24-bookworm-slim

# It needs no other file, and comes first because the classic builder makes all stages before its target:
# docker build --target murmuration-python --build-arg REQUIREMENTS="$(cat requirements.txt)" --tag trainer - < Dockerfile
FROM ${NODE_IMAGE} AS python-packages
# Further packages of Debian, such as g++ and python3-dev for torch.compile.
ARG PACKAGES=
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates libgomp1 python3-venv $PACKAGES \
 && rm -rf /var/lib/apt/lists /usr/local/bin/node /usr/local/lib/node_modules /usr/local/include
# A version such as 3.13, which comes from conda-forge. Without one, the Python is Debian's.
ARG PYTHON=
RUN if [ -z "$PYTHON" ]; then python3 -m venv /opt/python; else \
      python3 -m venv /tmp/conda \
      && /tmp/conda/bin/pip install --no-cache-dir py-rattler==0.30.2 \
      && HOME=/tmp/conda /tmp/conda/bin/python -c "from asyncio import run; from rattler import VirtualPackage, install, solve; \
found = run(solve(['conda-forge'], ['python=$PYTHON', 'pip'], virtual_packages=VirtualPackage.detect())); \
run(install(found, '/opt/python', show_progress=False))" \
      && rm -rf /tmp/conda; \
    fi
ARG REQUIREMENTS=
RUN printf '%s\n' numpy "$REQUIREMENTS" > /tmp/requirements.txt \
 && /opt/python/bin/pip install --no-cache-dir --requirement /tmp/requirements.txt

FROM scratch AS murmuration-python
COPY --from=python-packages / /
# GKE mounts the driver of a GPU in /usr/local/nvidia/lib64.
ENV PATH=/opt/python/bin:/usr/local/bin:/usr/bin LD_LIBRARY_PATH=/usr/local/nvidia/lib64 \
    NVIDIA_DRIVER_CAPABILITIES=compute,utility
USER 65532:65532

# What the program needs at run time. Apart from the compiler's, so that a change of
# the sources costs neither.
FROM ${NODE_IMAGE} AS packages
WORKDIR /app
COPY package.json package-lock.json .npmrc ./
COPY tools/image/trim.sh tools/image/onnxruntime.sh /usr/local/bin/
RUN npm ci --omit=dev && trim.sh node_modules && onnxruntime.sh node_modules /onnxruntime-node

FROM ${NODE_IMAGE} AS build
WORKDIR /app
COPY package.json package-lock.json .npmrc ./
RUN npm ci
COPY tsconfig.json tsconfig.build.json ./
COPY src src
RUN npx tsc -p tsconfig.build.json --noCheck --declaration false
COPY tools/image/bundle.ts tools/image/
RUN node tools/image/bundle.ts bundle

# Node, its libraries and a shell: no package manager, nothing else to keep patched.
FROM ${NODE_IMAGE} AS runtime
COPY tools/image/runtime.sh tools/image/murmur.sh tools/image/debian-licences.sh /usr/local/bin/
RUN runtime.sh /runtime && debian-licences.sh /runtime

FROM ${NODE_IMAGE} AS pip
RUN apt-get update \
 && apt-get install -y --no-install-recommends python3 python3-pip \
 && rm -rf /var/lib/apt/lists/*

# NOTICE says where the licences are.
FROM pip AS licences
COPY tools/image/licences.sh /usr/local/bin/
COPY --from=packages /onnxruntime-node/package.json /onnxruntime.json
RUN licences.sh /licences "$(node -p 'require("/onnxruntime.json").version')"

# What all images have.
FROM scratch AS program
COPY --from=runtime /runtime /
COPY --from=licences /licences /
WORKDIR /app
COPY --from=packages /app/node_modules node_modules
COPY package.json LICENSE NOTICE ./
COPY crds crds
COPY data data
# The init container of a training pod copies it beside the user's code.
COPY python/murmuration python/murmuration
COPY --from=build /app/dist dist
COPY --from=build /app/bundle bundle
# V8 lets new objects fill 16 MiB three times before it looks for garbage; with 2 MiB a
# validator that copies chunks takes a quarter less memory, and as much CPU.
# glibc gives memory of freed arrays back to the system only if they have at least this
# size. Without the setting it raises the limit itself, up to 32 MiB.
ENV PATH=/usr/local/bin:/usr/bin NODE_ENV=production HOME=/tmp NODE_OPTIONS=--max-semi-space-size=2 \
    MALLOC_MMAP_THRESHOLD_=262144
USER 65532:65532
ENTRYPOINT ["murmur"]

FROM program AS murmuration
COPY --from=packages /onnxruntime-node node_modules/onnxruntime-node
ENV ORT_DISABLE_TELEMETRY=1

# What the native add-ons are compiled with.
FROM pip AS addon-tools
RUN apt-get update \
 && apt-get install -y --no-install-recommends g++ \
 && rm -rf /var/lib/apt/lists/*
COPY tools/image/tensorflow-addon.sh /usr/local/bin/
WORKDIR /app

# Installed into the same node_modules, since the add-on and the program must share
# one copy of tfjs-core. With --no-save, npm silently skips a package that is an optional peer.
FROM addon-tools AS tensorflow-addon
COPY --from=packages /app/package.json ./
COPY --from=packages /app/node_modules node_modules
RUN npm pkg delete optionalDependencies peerDependencies peerDependenciesMeta \
 && npm install --no-save --omit=dev --ignore-scripts --no-audit --no-fund @tensorflow/tfjs-node@4.22.0 node-api-headers@1.6.0
RUN tensorflow-addon.sh tfjs-node tensorflow-cpu==2.21.0
COPY tools/image/trim.sh /usr/local/bin/
RUN trim.sh node_modules

FROM program AS murmuration-tensorflow
ENV TF_CPP_MIN_LOG_LEVEL=2
COPY --from=tensorflow-addon /app/node_modules node_modules

FROM addon-tools AS gpu-addon
COPY --from=packages /app/package.json ./
COPY --from=packages /app/node_modules node_modules
RUN npm pkg delete optionalDependencies peerDependencies peerDependenciesMeta \
 && npm install --no-save --omit=dev --ignore-scripts --no-audit --no-fund @tensorflow/tfjs-node-gpu@4.22.0 node-api-headers@1.6.0
RUN tensorflow-addon.sh tfjs-node-gpu tensorflow==2.21.0
COPY tools/image/trim.sh /usr/local/bin/
RUN trim.sh node_modules

# The CUDA libraries that TensorFlow loads; the driver's comes from the node. All are of CUDA 12.9, which runs on drivers from 525 on.
# TensorFlow's own extra `and-cuda` names ranges, from which pip takes parts of different releases.
# TensorFlow compiles kernels such as Exp, Log and Sqrt at run time, with ptxas and libdevice from the package of nvcc.
FROM pip AS cuda
RUN python3 -m pip download --no-cache-dir --no-deps --only-binary=:all: --python-version 311 --dest /tmp/wheels \
      --platform manylinux_2_28_x86_64 --platform manylinux_2_27_x86_64 --platform manylinux_2_25_x86_64 \
      --platform manylinux_2_18_x86_64 --platform manylinux_2_17_x86_64 --platform manylinux2014_x86_64 \
      nvidia-cublas-cu12==12.9.1.4 nvidia-cuda-cupti-cu12==12.9.79 nvidia-cuda-nvrtc-cu12==12.9.86 \
      nvidia-cuda-runtime-cu12==12.9.79 nvidia-cudnn-cu12==9.10.2.21 nvidia-cufft-cu12==11.4.1.4 \
      nvidia-curand-cu12==10.3.10.19 nvidia-cusolver-cu12==11.7.5.82 nvidia-cusparse-cu12==12.5.10.65 \
      nvidia-nccl-cu12==2.27.7 nvidia-cuda-nvcc-cu12==12.9.86 nvidia-nvjitlink-cu12==12.9.86 \
 && mkdir -p /cuda/lib /cuda/licenses \
 && for wheel in /tmp/wheels/*.whl; do python3 -m zipfile -e "$wheel" /tmp/files && rm "$wheel"; done \
 && install -D -m 755 /tmp/files/nvidia/cuda_nvcc/bin/ptxas /cuda/bin/ptxas \
 && install -D -m 644 /tmp/files/nvidia/cuda_nvcc/nvvm/libdevice/libdevice.10.bc /cuda/nvvm/libdevice/libdevice.10.bc \
 && rm -r /tmp/files/nvidia/cuda_nvcc \
 && find /tmp/files/nvidia -name '*.so*' -exec mv {} /cuda/lib/ \; \
 && mv /tmp/files/*.dist-info /cuda/licenses/ \
 && rm -rf /tmp/wheels /tmp/files

FROM runtime AS vulkan
RUN apt-get update \
 && apt-get install -y --no-install-recommends libvulkan1 vulkan-tools mesa-vulkan-drivers libegl1 libxext6 \
 && rm -rf /var/lib/apt/lists/*
COPY tools/image/vulkan.sh /usr/local/bin/
RUN vulkan.sh /runtime /vulkan && debian-licences.sh /vulkan

FROM murmuration AS murmuration-gpu
COPY --from=vulkan /vulkan /
COPY --from=cuda /cuda /usr/local/cuda
COPY --from=gpu-addon /app/node_modules node_modules
# libcupti needs it, and Node does not.
COPY --from=cuda /usr/lib/x86_64-linux-gnu/libutil.so.1 /usr/local/cuda/lib/
# The driver's libcuda.so.1 is mounted in /usr/local/nvidia/lib64 on GKE, and elsewhere where the node's system has it.
# NVIDIA_VISIBLE_DEVICES=void: without a request for a GPU, a container sees none. The device plugin overrides it.
# NVIDIA's driver for Vulkan is mounted only with the capability `graphics`.
# TensorFlow says at log level 0 why it does not use a GPU, so the level is not raised. It takes memory as it needs it.
ENV LD_LIBRARY_PATH=/usr/local/cuda/lib:/usr/local/nvidia/lib64:/usr/lib64:/usr/lib/x86_64-linux-gnu \
    NVIDIA_VISIBLE_DEVICES=void NVIDIA_DRIVER_CAPABILITIES=compute,utility,graphics TF_FORCE_GPU_ALLOW_GROWTH=true \
    MURMURATION_WEBGPU=gpu

# What `docker build .` makes when no target is named.
FROM murmuration
