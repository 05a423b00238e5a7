using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// Decides from the brokers' heartbeats whether the quorum is idle: all voters have reported the same position, without
/// a gap, for three election timeouts. Anything else ends that at once. It does no I/O, and is not thread-safe.
/// </summary>
/// <param name="timeout">The shortest election timeout.</param>
internal sealed class IdleDetector(BrokerId self, TimeSpan timeout, TimeProvider time)
{
    private const int TimeoutsUntilIdle = 3;

    private readonly Dictionary<BrokerId, (VoterBeat Beat, long At)> _beats = [];
    private (VoterPosition Position, long Since)? _agreed;

    /// <summary>A gap this long between two heartbeats leaves the leader time for a round.</summary>
    public TimeSpan MaxGap => timeout / 2;

    public bool IsIdle { get; private set; }

    /// <summary>Whether the quorum is idle, and all other voters report that they are quiet.</summary>
    public bool AreOthersQuiet { get; private set; }

    /// <summary>Records a heartbeat that was received, or that this broker has sent.</summary>
    public void Record(BrokerId broker, VoterBeat? beat)
    {
        if (beat is { } known)
            _beats[broker] = (known, time.GetTimestamp());
        else
            _beats.Remove(broker);
    }

    /// <summary>The broker's last status, however old.</summary>
    public VoterBeat? LastOf(BrokerId broker) => _beats.TryGetValue(broker, out var last) ? last.Beat : null;

    /// <param name="own">This voter's position now.</param>
    public void Update(VoterPosition? own, IEnumerable<BrokerId> voters)
    {
        (bool agree, bool areQuiet) = (own is not null, true);
        foreach (BrokerId voter in voters)
        {
            agree &= _beats.TryGetValue(voter, out var last) && last.Beat.Position == own
                && time.GetElapsedTime(last.At) <= MaxGap;
            areQuiet &= voter == self || last.Beat.IsQuiet;
        }

        if (!agree)
            _agreed = null;
        else if (_agreed?.Position != own)
            _agreed = (own!.Value, time.GetTimestamp());
        IsIdle = _agreed is { Since: var since } && time.GetElapsedTime(since) >= TimeoutsUntilIdle * timeout;
        AreOthersQuiet = IsIdle && areQuiet;
    }
}
