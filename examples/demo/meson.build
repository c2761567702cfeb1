# ./dev demo cuts links with it.
demo_switch = executable('demo_switch', 'switch.c', override_options : ['c_std=gnu17'])
