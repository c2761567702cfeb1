project('hearsay', 'c',
  version : '0.3.0',
  license : 'MIT',
  meson_version : '>=1.0.0',
  default_options : ['c_std=c17', 'warning_level=3', 'buildtype=debugoptimized', 'b_ndebug=false', 'default_library=both'])

cc = meson.get_compiler('c')
add_project_arguments(cc.get_supported_arguments('-Wshadow', '-Wstrict-prototypes', '-Wmissing-prototypes',
  '-Wconversion', '-Wno-sign-conversion', '-fvisibility=hidden', '-fno-strict-aliasing',
  '-ffp-contract=off'), language : 'c')

public = include_directories('include')
source = include_directories('src')

subdir('src')       # the core
archive = [find_program('driver/archive.sh'), '@OUTPUT@', '@INPUT@']
if meson.is_subproject() # then there is only the library: dependency('hearsay'), and dependency('hearsay-core') without the driver
  core_archive = custom_target('core archive', output : 'libhearsay-core.a', input : core_lib, command : archive)
  meson.override_dependency('hearsay-core', declare_dependency(link_with : core_archive, include_directories : public, dependencies : math))
  if not get_option('driver').disabled()
    subdir('driver')
  endif
  subdir_done()
endif
subdir('driver')    # a host of the core: libuv, real sockets
subdir('packaging/cmake')
meson.add_install_script('packaging/find_library.sh', get_option('libdir'), skip_if_destdir : true)
if not get_option('agent')
  subdir_done()
endif
subdir('sim')       # a host of the core: a virtual network
subdir('input')     # what people write: durations, files, JSON, secrets
subdir('rpc')       # Serf's RPC, shared by agent and command line
subdir('http')      # the agent's HTTP, a module loaded on demand
subdir('dns')       # DNS: messages, and what the agent's responder answers
subdir('agent')
subdir('cli')
bundled = []
if get_option('bundle') and uv_archive != '' # the whole of libuv, and for the HTTP module too: there must not be two of it
  bundled = ['-Wl,--push-state,--whole-archive', '-l:' + uv_archive, '-Wl,--pop-state', '-Wl,--export-dynamic-symbol=uv_*']
endif
guarded = agent_guard.length() > 0 ? ['-Wl,--export-dynamic-symbol=fsync', '-Wl,--export-dynamic-symbol=fdatasync'] : [] # for SQLite, too
commit = vcs_tag(input : 'cli/commit.c.in', output : 'commit.c', fallback : '',
  command : ['sh', '-c', 'exec git --git-dir=.git rev-parse --short=12 HEAD 2>/dev/null'])
program = executable('hearsay', commit, get_option('bundle') ? 'cli/libm.c' : [], link_whole : cli_lib,
  link_args : bundled + guarded, include_directories : [public, source],
  override_options : ['c_std=gnu17'], c_args : '-D_GNU_SOURCE', dependencies : [agent_dep, sim, zlib_dep], install : true)
if get_option('tests')
  subdir('examples')
  subdir('tests')
  subdir('fuzz')
  subdir('bench')
endif
subdir('doc')
subdir('packaging')
