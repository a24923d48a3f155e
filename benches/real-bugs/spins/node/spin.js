// The main thread counts until a worker has set a flag in shared memory.
const { Worker } = require("node:worker_threads");

const flag = new Int32Array(new SharedArrayBuffer(4));
const source = "setTimeout(() => Atomics.store(require('node:worker_threads').workerData, 0, 1), 20)";
new Worker(source, { eval: true, workerData: flag }).on("online", () => {
  let passes = 0;
  while (Atomics.load(flag, 0) === 0) passes++;
  console.log("done", passes);
  setTimeout(() => {}, 3_600_000);
});
