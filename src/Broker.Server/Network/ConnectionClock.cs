using Broker.Server.Configuration;
using Broker.Server.Timing;

namespace Broker.Server.Network;

/// <summary>
/// Enforces a connection's timeouts: the stall time for a client that stops in the middle of a request or does not read
/// its responses, and the idle time for one that sends nothing. It checks periodically, so that a request costs only a
/// timestamp.
/// </summary>
internal sealed class ConnectionClock(
    TimeProvider time, Deadlines deadlines, ConnectionLimits limits, Func<bool> isIdle, Action<string> cutOff)
    : Deadline
{
    private long _received = time.GetTimestamp();
    private long _sendBegun;
    private bool _isMidFrame;
    private bool _isStopped;
    private bool _hasReceived;

    public long LastActive => Volatile.Read(ref _received);

    /// <summary>Whether it closed the connection for being idle, which is no fault of the client.</summary>
    public bool HasEndedIdle { get; private set; }

    public void Start() => deadlines.Add(this, deadlines.After(NextLook));

    public void Stop()
    {
        Volatile.Write(ref _isStopped, true);
        deadlines.Remove(this);
    }

    public void Received(bool midFrame)
    {
        Volatile.Write(ref _hasReceived, true);
        Volatile.Write(ref _isMidFrame, midFrame);
        Volatile.Write(ref _received, time.GetTimestamp());
    }

    public void SendBegins() => Volatile.Write(ref _sendBegun, time.GetTimestamp());

    public void SendEnds()
    {
        Volatile.Write(ref _sendBegun, 0);
        Volatile.Write(ref _received, time.GetTimestamp());
    }

    /// <summary>Closes the connection if it has held a scarce resource for that long without using it.</summary>
    public void Shed(TimeSpan timeout, bool isLowOnMemory, bool isAtConnectionLimit)
    {
        long sendBegun = Volatile.Read(ref _sendBegun);
        if (isLowOnMemory && sendBegun != 0 && time.GetElapsedTime(sendBegun) >= timeout)
            cutOff("it does not read its responses, and the broker is low on memory");
        else if (isAtConnectionLimit && !Volatile.Read(ref _hasReceived) && time.GetElapsedTime(_received) >= timeout)
            cutOff("it never sent a request, and the broker is at max.connections");
    }

    protected internal override void Expired()
    {
        long sendBegun = Volatile.Read(ref _sendBegun);
        TimeSpan quiet = time.GetElapsedTime(Volatile.Read(ref _received));
        if (sendBegun != 0 && time.GetElapsedTime(sendBegun) >= limits.StallTime)
            cutOff("it does not read its responses");
        else if (sendBegun == 0 && Volatile.Read(ref _isMidFrame) && quiet >= limits.StallTime)
            cutOff("it stalled in the middle of a request");
        else if (HasEndedIdle = sendBegun == 0 && quiet >= limits.IdleTime && isIdle())
            cutOff("it was idle");
        else if (!Volatile.Read(ref _isStopped))
            deadlines.Add(this, deadlines.After(NextLook));
    }

    private TimeSpan NextLook => limits.StallTime < limits.IdleTime ? limits.StallTime / 2 : limits.IdleTime / 2;
}
