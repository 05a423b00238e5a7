namespace Broker.Server.Timing;

/// <param name="Agreed">The peer's cluster time, if a majority has confirmed it.</param>
internal sealed record ClockReading(ClockOffset SystemClock, ClockOffset? Agreed = null);

/// <summary>
/// Derives the cluster time from rounds of clock readings. The time moves only as far as a majority of the brokers'
/// system clocks has moved. Does no I/O; one caller at a time.
/// </summary>
/// <param name="stepDelay">How long a jump must last before a broker without peers accepts it.</param>
internal sealed class ClockAgreement(TimeSpan stepDelay)
{
    /// <summary>Clocks that differ by no more than this agree.</summary>
    public static readonly TimeSpan MaxSkew = TimeSpan.FromSeconds(3);

    /// <summary>Whether <see cref="Offset"/> rests on a majority of at least two clocks.</summary>
    private bool _hasMajority;

    /// <summary>The last offset that was not in doubt.</summary>
    private TimeSpan _accepted;
    private (TimeSpan Offset, TimeSpan Since)? _step;
    private TimeSpan _updatedAt;

    public ClockOffset Offset { get; private set; }

    /// <summary>Whether enough brokers have responded for <see cref="Offset"/> to be used. Stays true.</summary>
    public bool IsKnown { get; private set; }

    public bool IsAgreed => _hasMajority && Offset.Width == TimeSpan.Zero;

    /// <summary>
    /// For a broker that cannot wait for a majority. Until one decides, the time is a range that includes the offset of
    /// a time that is known to have passed. Call it before the first round.
    /// </summary>
    public void StartWithoutMajority(TimeSpan passed) => (_accepted, IsKnown) = (passed, true);

    /// <param name="peers">The peers that responded in this round.</param>
    /// <param name="brokers">The number of brokers whose clocks count, including this one.</param>
    public void Update(TimeSpan uptime, ClockOffset own, IReadOnlyList<ClockReading> peers, int brokers)
    {
        TimeSpan stall = uptime - _updatedAt - ClusterClock.MaxUnchecked;
        _updatedAt = uptime;
        if (stall > TimeSpan.Zero)
            Offset = Offset with { Min = Offset.Min - stall };
        if (!IsAgreed && peers.FirstOrDefault(peer => peer.Agreed is not null)?.Agreed is { } agreed)
            (Offset, _hasMajority) = (agreed, true);

        int majority = (brokers / 2) + 1;
        ClockOffset[] clocks = [own, .. peers.Select(peer => peer.SystemClock)];
        if (brokers == 1)
            FollowOwnClock(uptime, own.NearestTo(_accepted));
        else if (clocks.Length >= majority)
            FollowMajority(clocks, majority);

        if (!_hasMajority)
        {
            TimeSpan[] candidates = [_accepted, .. clocks.Select(clock => clock.NearestTo(_accepted))];
            Offset = new ClockOffset(candidates.Min(), candidates.Max());
        }

        if (Offset.Width <= MaxSkew)
            Offset = ClockOffset.Exactly(Offset.NearestTo(own.NearestTo(_accepted)));
        if (IsAgreed)
            (_accepted, _step) = (Offset.Max, null);
        IsKnown |= _hasMajority || peers.Count + 1 >= majority;
    }

    // A majority of the clocks is at or after the lower bound, and a majority is at or before the upper bound.
    private void FollowMajority(ClockOffset[] clocks, int majority)
    {
        var bounds = new ClockOffset(
            clocks.Select(clock => clock.Min).OrderDescending().ElementAt(majority - 1),
            clocks.Select(clock => clock.Max).Order().ElementAt(majority - 1));
        Offset = _hasMajority ? new(bounds.NearestTo(Offset.Min), bounds.NearestTo(Offset.Max)) : bounds;
        _hasMajority = true;
    }

    private void FollowOwnClock(TimeSpan uptime, TimeSpan own)
    {
        _hasMajority = false;
        if (_step is not { } step || (own - step.Offset).Duration() > MaxSkew)
            _step = step = (own, uptime);
        if ((own - _accepted).Duration() <= MaxSkew || uptime - step.Since >= stepDelay)
            (_accepted, _step) = (own, null);
    }
}
