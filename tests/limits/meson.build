# Limits: each story shows what goes wrong outside a condition of tests/guarantees.md, and that the documented remedy helps.

foreach topic : ['clusters', 'events', 'store']
  test('limits ' + topic, executable('limits_' + topic + '_test', topic + '_test.c', dependencies : [stories, core_inside], override_options : test_options),
    suite : ['limits', 'ci'], timeout : 300)
endforeach

# Stored scenarios, each with the words of the promise that it breaks.
foreach name, claim : {
  'busy link' : 'narrow links recovers from an outage',
  'expired keys' : 'memory has limits',
  'late verdict' : 'after the failure of',
  'late verdict without loss' : 'after the failure of',
  'old address' : 'shows n25 as alive',
  'recent overwrite' : 'calls its store complete',
}
  test('limits ' + name, find_program('sh'), args : ['-c', '"$0" 1 "$1" | grep "$2"', stored, files('-'.join(name.split()) + '.txt'), claim],
    suite : ['limits', 'long'], timeout : 300)
endforeach

# A stored scenario has no failing allocations and no operators, so these are seeds of the search. They change their meaning with the core.
foreach name, run : {
  # One allocation in a hundred fails while hosts restart at each other's addresses. A store says complete while it lacks a key.
  'early completeness' : ['--seed 612046521 --faults 0,1,3,4,5,6,8,9,10 --nodes 3..5 --allocation-failures 0.01 --store', 'calls its store complete'],
  # After several operator steps amid network faults, two hosts restart with a key that the third one lacks.
  'split keys' : ['--seed 612046819 --faults 0,1,4,6,7 --nodes 4..10 --operators', 'lacks a member'],
}
  test('limits ' + name, find_program('sh'), args : ['-c', '"$0" sim search --duration 240 $1 | grep "$2"', program, run],
    suite : ['limits', 'long'], timeout : 300)
endforeach

if mhd_dep.found()
  test('limits vpn job', files('vpn_job.py'), args : program, depends : [program, http_module], timeout : 300, suite : ['limits', 'long'])
  test('limits stranded serf', files('stranded_serf.py'), args : program, depends : [program, http_module], timeout : 400, suite : ['limits', 'long'])
endif
