// SPDX-License-Identifier: MIT
//
// The npm package `consul` registers, finds, stores and watches through an agent. node consul_client.js ADDRESS
const assert = require("node:assert/strict");
const { once } = require("node:events");
const Consul = require("consul");

async function main() {
  const consul = new Consul({ host: process.argv[2] });
  const healthy = () => consul.health.service({ service: "job", passing: true });
  await consul.agent.service.register({ name: "job", tags: ["night"], port: 81, check: { ttl: "1h", notes: "runs at night" } });
  assert.deepEqual(await healthy(), []);
  await consul.agent.check.pass({ id: "service:job", note: "done" });
  assert.equal((await healthy())[0].Service.Port, 81);
  await consul.agent.service.deregister("job");

  await consul.kv.set("app/mode", "old");
  const watch = consul.watch({ method: consul.kv.get, options: { key: "app/mode" } });
  assert.equal((await once(watch, "change"))[0].Value, "old");
  const change = once(watch, "change");
  await consul.kv.set("app/mode", "new");
  assert.equal((await change)[0].Value, "new");
  watch.end();
  assert.deepEqual(await consul.kv.keys("app/"), ["app/mode"]);
  assert.equal((await consul.event.fire("deploy", "v2")).Name, "deploy");
  await assert.rejects(consul.session.create(), (error) => /consensus/.test(error.response.body));
  consul.destroy();
}

main();
