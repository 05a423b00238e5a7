namespace Broker.Server.Partitions;

/// <summary>Tracks when a replica last lost leadership. Any thread.</summary>
internal sealed class LastLeadership(TimeProvider time)
{
    /// <summary>Twice the clients' default metadata refresh interval.</summary>
    private static readonly TimeSpan Lately = TimeSpan.FromMinutes(10);

    /// <summary>How long it may take to learn of the next leader.</summary>
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(1);

    private long _endedAt;

    /// <summary>Clients with stale metadata may still treat the replica as the leader.</summary>
    public bool WasLately => Since < Lately;

    public bool WasJustNow => Since < Moment;

    private TimeSpan Since =>
        Volatile.Read(ref _endedAt) is not 0 and var ended ? time.GetElapsedTime(ended) : TimeSpan.MaxValue;

    public void Ended() => Volatile.Write(ref _endedAt, time.GetTimestamp());
}
