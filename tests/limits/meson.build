# Limits: each story shows what goes wrong outside a condition of tests/guarantees.md, and that the documented remedy helps.

foreach topic : ['clusters', 'events', 'store']
  test('limits ' + topic, executable('limits_' + topic + '_test', topic + '_test.c', dependencies : [stories, core_inside], override_options : test_options),
    suite : ['limits', 'ci'], timeout : 300)
endforeach

test('limits busy link', find_program('sh'), args : ['-c', '"$0" 1 "$1" | grep "narrow links recovers from an outage"', stored, files('busy-link.txt')],
  suite : ['limits', 'long'], timeout : 300)
test('limits late verdict', find_program('sh'), args : ['-c', '"$0" 1 "$1" | grep "after the failure of"', stored, files('late-verdict.txt')],
  suite : ['limits', 'long'], timeout : 300)

if mhd_dep.found()
  test('limits vpn job', files('vpn_job.py'), args : program, depends : [program, http_module], timeout : 300, suite : ['limits', 'long'])
  test('limits stranded serf', files('stranded_serf.py'), args : program, depends : [program, http_module], timeout : 400, suite : ['limits', 'long'])
endif
