namespace Broker.Chaos.Clients;

/// <summary>Numbers of processes in a history, each given once.</summary>
internal sealed class ProcessNumbers
{
    private int _last = -1;

    public int Next() => Interlocked.Increment(ref _last);
}
