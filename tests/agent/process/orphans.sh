#!/bin/sh
# SPDX-License-Identifier: MIT
#
# No process is forgotten: what handlers and checks leave behind in a container is buried by the agent, which is process 1 there; and a check that
# runs while its service goes away is stopped with all that it started, even if it does not want to.
HEARSAY=$1
AGENT="$HEARSAY agent"
. "$(dirname "$0")/../../lib/stage.sh"
unshare -fp --mount-proc true 2>/dev/null || { echo "skipped: no process namespaces here"; exit 77; }

answers() {
    "$HEARSAY" info --rpc-addr "$net.$1:7373"
}

# ---- as process 1 --------------------------------------------------------------------------------------------------------------------
# Each event leaves two behind: one that dies at once, and one that dies later.
cat >"$work/handler" <<'END'
#!/bin/sh
cat >/dev/null
(setsid true >/dev/null 2>&1 </dev/null &)
(setsid sleep 0.2 >/dev/null 2>&1 </dev/null &)
echo "$SERF_USER_EVENT" >>"$0.heard"
END
chmod +x "$work/handler"
AGENT="unshare -fp --kill-child --mount-proc $HEARSAY agent"
start one 1 --event-handler "user=$work/handler" --coalesce-period 0
within "the agent answers" answers 1
read -r first <"/proc/$pid/task/$pid/children"
i=0
while [ $i -lt 20 ]; do
    "$HEARSAY" event --rpc-addr "$net.1:7373" --coalesce=false "e$i" >/dev/null || fail "event $i"
    i=$((i + 1))
done
all_heard() {
    [ "$(wc -l <"$work/handler.heard")" -eq 20 ]
}
within "all handlers have run" all_heard
childless() { # PID: neither the living nor the dead
    read -r rest <"/proc/$1/task/$1/children"
    [ -z "${rest:-}" ]
}
within "nobody is left" childless "$first"

# ---- a check that runs during a reload --------------------------------------------------------------------------------------------------
AGENT="$HEARSAY agent"
cat >"$work/check" <<'END'
#!/bin/sh
trap '' TERM
sh -c 'trap "" TERM; echo $$ >"$0.child"; while :; do sleep 0.1; done' "$0" &
echo $$ >"$0.shell"
wait
END
chmod +x "$work/check"
config() { # SERVICES
    printf '{"services":[%s]}' "$1" >"$work/config.json"
}
config "{\"name\":\"web\",\"checks\":[{\"script\":\"$work/check\",\"interval\":\"1h\",\"timeout\":\"1h\"}]}"
start two 2 --store --config-file "$work/config.json"
within "the check runs" test -s "$work/check.child"
within "and its shell" test -s "$work/check.shell"
config ''
kill -HUP $pid
within "the check is stopped" not kill -0 "$(cat "$work/check.shell")"
within "with all that it started" not kill -0 "$(cat "$work/check.child")"
within "and buried" childless $pid
kill -0 $pid || fail "the agent runs on"
exit 0
