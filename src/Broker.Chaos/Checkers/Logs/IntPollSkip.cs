using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>One operation polled records of one key, and not what is known to be between them.</summary>
internal sealed class IntPollSkip : IChecker
{
    public string Name => "int-poll-skip";

    public IEnumerable<Anomaly> Check(History history) =>
        from stride in Strides.Of(history)
        where stride.IsWithinOne
        let skipped = Skipped.By(stride, history)
        where skipped is not null
        select new Anomaly(Name, skipped, [.. stride.Proof]);
}
