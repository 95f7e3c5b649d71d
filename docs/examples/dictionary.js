#!/usr/bin/env node
// A store in fifty lines: a dictionary behind standard input and output.
//
//     dictionary.js            answers as a store should
//     dictionary.js --stale    each hundredth read gives what the key held before its last write
"use strict";

const stale = process.argv.includes("--stale");
const now = new Map();
const before = new Map();
let reads = 0;

function write(key, value) {
  before.set(key, now.get(key));
  now.set(key, value);
}

function answer(request) {
  const { type, key } = request;
  switch (type) {
    case "read": {
      reads += 1;
      const seen = stale && reads % 100 === 0 && before.has(key) ? before : now;
      return { type: "read_ok", value: seen.get(key) ?? null };
    }
    case "write":
      write(key, request.value);
      break;
    case "delete":
      write(key, null);
      break;
    case "cas":
      if ((now.get(key) ?? null) === null && !request.create_if_not_exists) {
        return { type: "error", code: 20, text: "no such key" };
      }
      if ((now.get(key) ?? null) !== request.from) {
        return { type: "error", code: 22, text: "it holds another value" };
      }
      write(key, request.to);
      break;
    case "init":
      break;
    default:
      return { type: "error", code: 10, text: "not supported: " + type };
  }
  return { type: type + "_ok" };
}

require("node:readline").createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, dest, body } = JSON.parse(line);
  const reply = { ...answer(body), in_reply_to: body.msg_id };
  process.stdout.write(JSON.stringify({ src: dest, dest: src, body: reply }) + "\n");
});
