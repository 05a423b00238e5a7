using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Monitoring;

/// <summary>The latest metadata leaders that this broker has seen. Thread-safe.</summary>
internal sealed class MetadataElections(TimeProvider time)
{
    public const int Capacity = 20;

    private readonly Lock _gate = new();
    private volatile MetadataElection[] _latest = [];

    /// <summary>Newest first.</summary>
    public MetadataElection[] Latest => _latest;

    public void Observe(MetadataLeadership leadership)
    {
        lock (_gate)
        {
            if (leadership.Leader == BrokerId.None || (_latest is [var last, ..] && last.Term >= leadership.Term))
                return;

            long now = time.GetUtcNow().ToUnixTimeMilliseconds();
            _latest = [new(leadership.Term, leadership.Leader.Value, now), .. _latest.Take(Capacity - 1)];
        }
    }
}

/// <param name="Time">When this broker learned of the leader, in Unix milliseconds.</param>
internal sealed record MetadataElection(long Term, int Leader, long Time);
