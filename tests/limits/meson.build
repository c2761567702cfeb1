# Limits: each story shows what goes wrong outside a condition of doc/guarantees.md, and that the documented remedy helps.

foreach topic : ['clusters', 'events', 'store']
  test('limits ' + topic, executable('limits_' + topic + '_test', topic + '_test.c', dependencies : [stories, core_inside], override_options : test_options),
    suite : ['story', 'ci'], timeout : 300)
endforeach
