using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>A time in which somebody tried to send to a key, and nothing was acknowledged.</summary>
/// <param name="From">Nanoseconds, as operations have them.</param>
/// <param name="FirstTried">The invocation with which it began.</param>
/// <param name="EndedBy">The acknowledgement that ended it; null where the run did.</param>
internal sealed record Outage(int Key, long From, long To, Operation FirstTried, Operation? EndedBy)
{
    public TimeSpan Length => TimeSpan.FromTicks((To - From) / TimeSpan.NanosecondsPerTick);
}
