def _odradek_dump(is_held: int) -> None:
    """Prints one line of JSON for each thread, asyncio task and greenlet, with the innermost frame first."""
    import gc, json, linecache, os, sys, threading

    def callers(frame):  # type: ignore[no-untyped-def]
        while frame:
            yield frame
            frame = frame.f_back

    def awaited(it):  # type: ignore[no-untyped-def]
        frame = getattr(it, "cr_frame", None) or getattr(it, "gi_frame", None)
        return [*awaited(getattr(it, "cr_await", None) or getattr(it, "gi_yieldfrom", None)), frame] if frame else []

    names = {it.ident: it.name for it in threading.enumerate()}
    stacks = [(names.get(key, "thread"), key == threading.get_ident(), callers(it)) for key, it in sys._current_frames().items()]
    task = getattr(sys.modules.get("asyncio"), "Task", ())
    greenlet = getattr(sys.modules.get("greenlet"), "greenlet", ())
    for it in gc.get_objects():
        if issubclass(type(it), task) and not it.done() and not getattr(it._coro, "cr_running", False):
            stacks.append(("task", False, awaited(it._coro)))
        elif issubclass(type(it), greenlet):
            stacks.append(("greenlet", False, callers(it.gr_frame)))
    for name, is_current, frames in stacks:
        places = [(it.f_code.co_name, it.f_code.co_filename, it.f_lineno or 0) for it in frames]
        rows = [[function, file, line, linecache.getline(file, line)] for function, file, line in places if file != "<string>"]
        os.write(2, ("\nodradek-stack " + json.dumps([name, bool(is_held and is_current), rows]) + "\n").encode())


_odradek_dump(_odradek_is_held)  # type: ignore[name-defined]  # The tracer defines the variable.
