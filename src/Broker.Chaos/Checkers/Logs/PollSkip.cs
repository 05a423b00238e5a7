using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>
/// A reader went on behind where it left off, or did not begin with the first record, and left something out that is
/// known to be there.
/// </summary>
internal sealed class PollSkip : IChecker
{
    public string Name => "poll-skip";

    public IEnumerable<Anomaly> Check(History history) =>
        from stride in Strides.Of(history)
        where !stride.IsWithinOne
        let skipped = Skipped.By(stride, history)
        where skipped is not null
        select new Anomaly(Name, skipped, [.. stride.Proof]);
}
