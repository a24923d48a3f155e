"""A thread counts until another has set a flag. It then computes in a loop with the same instructions of the interpreter."""

import threading
import time

ready = threading.Event()
threading.Timer(0.02, ready.set).start()
threading.Timer(3600, ready.set).start()
passes = 0
while not ready.is_set():
    passes += 1
total = 0
while total < 3_000_000:
    total += 1
print("done", passes, flush=True)
time.sleep(3600)
