using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>A time in which somebody tried to send to a key, and nothing was acknowledged.</summary>
/// <param name="From">Nanoseconds, as operations have them.</param>
/// <param name="FirstTried">The invocation with which it began.</param>
/// <param name="EndedBy">The acknowledgement that ended it; null where the run did.</param>
internal sealed record Outage(int Key, long From, long To, Operation FirstTried, Operation? EndedBy)
{
    public TimeSpan Length => TimeSpan.FromTicks((To - From) / TimeSpan.NanosecondsPerTick);

    /// <summary>The part of <see cref="Length"/> that lies in the periods, which must not overlap.</summary>
    public TimeSpan LengthIn(IEnumerable<(TimeSpan From, TimeSpan To)> periods)
    {
        long from = From / TimeSpan.NanosecondsPerTick, to = from + Length.Ticks;
        return TimeSpan.FromTicks(
            periods.Sum(period => Math.Max(0, Math.Min(to, period.To.Ticks) - Math.Max(from, period.From.Ticks))));
    }
}
