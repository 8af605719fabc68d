# SPDX-License-Identifier: Apache-2.0
project('tiny', 'c', default_options: ['buildtype=release', 'c_args=-fcommon'])

cc = meson.get_compiler('c')
assert(host_machine.cpu_family() != 'x86_64', 'would choose assembly')
assert(not dependency('libssl', method: 'pkg-config', required: false).found())
assert(not cc.find_library('ssl', required: false).found())
assert(cc.find_library('z').found())
assert(cc.run('int main() { return sizeof(long); }').returncode() == 8)

generate = executable('generate', 'generate.c')
config = custom_target(output: 'config.h', command: [generate, '@OUTPUT@', '--no-input'])
libraries = [dependency('zlib'), dependency('threads'), cc.find_library('m', static: true)]
checksum = library('checksum', 'checksum.c', dependencies: libraries, version: '1.0.0')
test('runs', executable('program', 'main.c', config, link_with: checksum, dependencies: libraries))
