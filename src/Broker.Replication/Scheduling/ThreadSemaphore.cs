using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// Blocks and wakes a thread with one futex call each. The runtime's primitives spin, and wake the waiter while they
/// hold a lock that it needs, which costs two more context switches.
/// </summary>
internal sealed class ThreadSemaphore
{
    // sem_t takes 32 bytes on 64-bit Linux, and owns no kernel resource.
    private readonly long[] _state = GC.AllocateArray<long>(4, pinned: true);

    public ThreadSemaphore()
    {
        if (!HostPlatform.UsesPortableIo)
            LinuxCalls.SemaphoreInit(ref _state[0], 0, 0);
    }

    public void Release()
    {
        if (!HostPlatform.UsesPortableIo)
        {
            LinuxCalls.SemaphorePost(ref _state[0]);
            return;
        }

        lock (_state)
        {
            _state[0]++;
            Monitor.Pulse(_state);
        }
    }

    public void Wait()
    {
        // A signal handler interrupts the wait.
        while (!HostPlatform.UsesPortableIo)
        {
            if (LinuxCalls.SemaphoreWait(ref _state[0]) == 0)
                return;
        }

        lock (_state)
        {
            while (_state[0] == 0)
                Monitor.Wait(_state);
            _state[0]--;
        }
    }
}
