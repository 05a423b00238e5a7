namespace Broker.Chaos.Workloads;

/// <summary>Values to send. None is given twice, so that each tells to which key it was sent. Any thread.</summary>
internal sealed class ValueCounter
{
    private long _last = -1;

    public long Next() => Interlocked.Increment(ref _last);
}
