using System.Collections.Immutable;
using System.Diagnostics;

namespace Broker.Chaos.Network;

/// <summary>
/// Takes frames from a device and gives them back to it when their time has come. Goes on until this program ends.
/// </summary>
internal sealed class Relay
{
    private readonly TapDevice _device;
    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly PacketQueue _queue = new();
    private ImmutableArray<Disturbance> _disturbances = [];

    public Relay(TapDevice device)
    {
        _device = device;
        new Thread(Take) { IsBackground = true }.Start();
        new Thread(Give) { IsBackground = true }.Start();
    }

    /// <summary>Since the run began. Any thread.</summary>
    public PacketCounts Counts
    {
        get
        {
            lock (_queue)
            {
                return _queue.Counts;
            }
        }
    }

    private TimeSpan Now => Stopwatch.GetElapsedTime(_started);

    /// <summary>What is done to frames from now on, one after the other. Any thread.</summary>
    public void Set(ImmutableArray<Disturbance> disturbances)
    {
        lock (_queue)
        {
            _disturbances = disturbances;
        }
    }

    private void Take()
    {
        while (true)
        {
            byte[] frame = _device.Read();
            lock (_queue)
            {
                _queue.Send(frame, Now, _disturbances);
                Monitor.Pulse(_queue);
            }
        }
    }

    private void Give()
    {
        while (true)
        {
            _device.Write(WaitForNext());
        }
    }

    private byte[] WaitForNext()
    {
        lock (_queue)
        {
            while (true)
            {
                if (_queue.NextDue is not { } due)
                {
                    Monitor.Wait(_queue);
                }
                else if (due - Now is { Ticks: > 0 } early)
                {
                    Monitor.Wait(_queue, (int)Math.Ceiling(early.TotalMilliseconds));
                }
                else
                {
                    return _queue.Arrive(Now);
                }
            }
        }
    }
}
