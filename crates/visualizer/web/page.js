// Starts the viewer in a page. `deploy/viewer` appends this file to the bindings that wasm-bindgen writes. README.md lists the elements that it needs.
"use strict";

(() => {
  const section = document.getElementById("replay");
  const canvas = section.querySelector("canvas");
  const status = section.querySelector("[role=status]");

  // In a report, the replay is closed until the reader opens it, and then covers the page.
  const isReport = !("autoplay" in section.dataset);
  const recordings = [...document.querySelectorAll("script[data-recording]")];
  const DOUBLE_PRESS_MS = 500;
  let viewer;
  let starting;
  let opener;
  let droppedTrace;

  function decode(base64) {
    if (Uint8Array.fromBase64) return Uint8Array.fromBase64(base64);
    const text = atob(base64);
    const bytes = new Uint8Array(text.length);
    for (let index = 0; index < text.length; index++) bytes[index] = text.charCodeAt(index);
    return bytes;
  }

  async function compile() {
    const compressed = new Blob([decode(document.getElementById("viewer").textContent)]);
    const stream = compressed.stream().pipeThrough(new DecompressionStream("gzip"));
    await wasm_bindgen({ module_or_path: new Response(stream, { headers: { "Content-Type": "application/wasm" } }) });
  }

  async function start(name) {
    status.textContent = "Starting the viewer\u2026";
    canvas.hidden = false;
    await compile();
    const prefers = (feature) => matchMedia(`(${feature})`).matches;
    const place = new URLSearchParams(isReport ? "" : location.hash.slice(1));
    // The built-in fonts cover the lessons in English and Korean, but not every note of a report.
    const language = place.get("language") ?? (isReport ? "en" : navigator.language);
    viewer = new wasm_bindgen.Viewer(
      prefers("prefers-color-scheme: dark"),
      prefers("prefers-reduced-motion: reduce"),
      !isReport,
      language.startsWith("ko") ? "ko" : "en",
    );
    for (const { dataset, textContent } of recordings) {
      viewer.add(dataset.recording, decode(textContent), new TextDecoder().decode(decode(dataset.verdict)));
    }
    const lesson = Number.parseInt(place.get("lesson"));
    viewer.open(name, lesson > 0 ? lesson - 1 : undefined);
    // eframe gets this context. egui smooths edges itself, and multisampling is slow without a GPU.
    if (!canvas.getContext("webgl2", { antialias: false, depth: false })) throw new Error("this browser has no WebGL 2");
    await viewer.start(canvas);
    status.textContent = "";
    window.odradekViewer = viewer;
  }

  // Opens a recording, and returns whether the viewer runs. A report's only recording stays where it was left.
  async function open(name) {
    if (isReport) setOpen(true);
    const isFirst = !starting;
    try {
      await (starting ??= start(name));
    } catch (error) {
      canvas.hidden = true;
      status.textContent = `The replay cannot start: ${error.message ?? error}. Try another browser, or the desktop app: odradek view.`;
      return false;
    }
    if (!isFirst && (!isReport || recordings.length > 1)) viewer.open(name);
    canvas.focus({ preventScroll: true });
    return true;
  }

  function setOpen(isOpen) {
    section.classList.toggle("open", isOpen);
    if (isOpen) return;
    viewer?.pause();
    opener.focus({ preventScroll: true });
  }

  // Opens a trace from the user's disk. Its verdict.json may come with it, or later.
  async function openFiles(files) {
    const verdict = files.find((file) => file.name.toLowerCase().endsWith(".json"));
    const others = files.filter((file) => !/\.(json|toml|txt|html)$/i.test(file.name));
    const trace = others.find((file) => /\.jsonl/i.test(file.name)) ?? others[0] ?? (verdict && droppedTrace);
    status.textContent = trace ? "" : "Choose the file trace.jsonl.zst of a run, together with its verdict.json.";
    if (!trace) return;
    try {
      viewer.add(trace.name, new Uint8Array(await trace.arrayBuffer()), await verdict?.text());
      droppedTrace = trace;
      await open(trace.name);
    } catch {
      status.textContent = `${trace.name} cannot be read. If it is a run's folder, choose its trace.jsonl.zst and verdict.json.`;
    }
  }

  function acceptFiles() {
    for (const input of document.querySelectorAll("input[type=file]")) {
      input.addEventListener("change", () => openFiles([...input.files]));
    }
    document.addEventListener("dragover", (event) => event.preventDefault(), true);
    document.addEventListener("drop", (event) => openFiles([...event.dataTransfer.files]), true);
  }

  // Keeps the app's shortcuts from the browser, whose own fields would take the text that is typed next.
  function keepShortcuts() {
    let escapedAt = -Infinity;
    addEventListener("keydown", (event) => {
      if (isReport && !section.classList.contains("open")) return;
      const isCommand = event.ctrlKey || event.metaKey;
      const isBack = event.altKey && ["ArrowLeft", "ArrowRight"].includes(event.key);
      // A field of the app gets its text through a hidden input element, and not through the canvas.
      const isCharacter = event.target === canvas && event.key.length === 1 && !isCommand && !event.altKey;
      if (isBack || isCharacter || (isCommand && /^[fk0=+-]$/i.test(event.key))) event.preventDefault();
      if (!isReport || event.key !== "Escape" || event.repeat) return;
      if (event.timeStamp - escapedAt < DOUBLE_PRESS_MS) setOpen(false);
      escapedAt = event.timeStamp;
    }, true);
  }

  // Writes the language and the lesson into the address, so that a reload returns to them.
  function rememberPlace() {
    const { language, lesson } = JSON.parse(viewer.status());
    if (!language) return;
    const hash = `#${new URLSearchParams(lesson ? { language, lesson } : { language })}`;
    if (location.hash !== hash) history.replaceState(null, "", hash);
  }

  function addButton(text, className) {
    const button = Object.assign(document.createElement("button"), { textContent: text, className });
    canvas.before(button);
    return button;
  }

  if (isReport) {
    addButton("Open the replay", "opener").dataset.open = recordings[0].dataset.recording;
    addButton("Back to the report (Esc twice)", "closer").addEventListener("click", () => setOpen(false));
  }
  for (const button of document.querySelectorAll("[data-open]")) {
    button.hidden = false;
    button.addEventListener("click", () => {
      opener = button;
      // Space would press the button again.
      button.blur();
      open(button.dataset.open);
    });
  }
  keepShortcuts();
  // This listener runs before that of eframe, which would read each file too.
  document.addEventListener("drop", (event) => {
    event.preventDefault();
    event.stopPropagation();
  }, true);
  if (!isReport) {
    open(recordings[0].dataset.recording).then((hasStarted) => {
      if (!hasStarted) return;
      acceptFiles();
      setInterval(rememberPlace, 500);
    });
  }
})();
