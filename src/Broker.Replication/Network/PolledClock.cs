using System.Net.Sockets;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// The system's time. A timer that is created in the <see cref="RunQueueContext"/> fires on an I/O thread, so its
/// callback must not block. That takes one wake-up, where the runtime wakes its timer thread and two pool threads.
/// Such a timer has a file descriptor until it is disposed.
/// </summary>
internal sealed class PolledClock : TimeProvider
{
    private static readonly PolledClock Instance = new();

    /// <summary>Returns any clock other than the system's as it is, and that one too with portable I/O.</summary>
    public static TimeProvider For(TimeProvider time) =>
        time == System && !HostPlatform.UsesPortableIo ? Instance : time;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        try
        {
            if (SynchronizationContext.Current is RunQueueContext)
            {
                var timer = new PolledTimer(new(callback), state);
                timer.Change(dueTime, period);
                return timer;
            }
        }
        catch (SocketException)
        {
            // The process is out of descriptors, and the runtime's timers need none.
        }

        return base.CreateTimer(callback, state, dueTime, period);
    }
}
