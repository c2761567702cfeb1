// SPDX-License-Identifier: MIT
//
// gRPC's health service, at port 9000 and with TLS at 9001. The end of a service's name chooses the answer. grpc_server.js IP PEM
const fs = require("node:fs");
const http2 = require("node:http2");

const [ip, pem] = [process.argv[2], fs.readFileSync(process.argv[3])];
const head = { ":status": 200, "content-type": "application/grpc" };
const messages = { "": [8, 1], Up: [8, 1], Down: [8, 2], Unsure: [], Broken: [8, 1] };

function answer(stream, headers, request) {
  const lengthBytes = request[6] > 127 ? 2 : 1;
  const length = lengthBytes === 2 ? (request[6] & 127) + 128 * request[7] : (request[6] ?? 0);
  const service = request.subarray(6 + lengthBytes).toString();
  const isValid = headers[":path"] === "/grpc.health.v1.Health/Check" && request.readUInt32BE(1) === request.length - 5 && length === service.length;
  const message = messages[service.split(".").pop()];
  if (service === "Silent") {
    return;
  }
  if (!isValid || message === undefined) {
    stream.respond({ ...head, "grpc-status": 5, "grpc-message": "unknown service" }, { endStream: true });
    return;
  }
  stream.respond(head, { waitForTrailers: true });
  stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": service === "Broken" ? 13 : 0 }));
  stream.end(Buffer.from([0, 0, 0, 0, message.length, ...message]));
}

function serve(server, port) {
  server.on("stream", (stream, headers) => {
    const chunks = [];
    stream.on("error", () => {});
    stream.on("data", (chunk) => chunks.push(chunk));
    stream.on("end", () => stream.destroyed || answer(stream, headers, Buffer.concat(chunks)));
  });
  return new Promise((done) => server.listen(port, ip, done));
}

Promise.all([serve(http2.createServer(), 9000), serve(http2.createSecureServer({ key: pem, cert: pem }), 9001)]).then(() => console.log("ready"));
