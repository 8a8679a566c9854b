"""Holds a tooz lock and a group membership until a line arrives on stdin, and prints what a second coordinator observes. The argument is the URL."""
import sys

from tooz import coordination

holder, rival = (coordination.get_coordinator(sys.argv[1], name) for name in (b"holder", b"rival"))
holder.start(start_heart=True)
rival.start(start_heart=True)
holder.join_group_create(b"group")
lock = holder.get_lock(b"lock")
assert lock.acquire()
print("holding", flush=True)

sys.stdin.readline()
members = b",".join(rival.get_members(b"group").get()).decode()
stolen = rival.get_lock(b"lock").acquire(blocking=False)
lock.release()
passed_on = rival.get_lock(b"lock").acquire(blocking=False)
print(f"members={members} stolen={stolen} passed_on={passed_on}")
holder.stop()
rival.stop()
