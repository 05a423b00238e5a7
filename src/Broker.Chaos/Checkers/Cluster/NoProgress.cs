using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>A run without a successful write and a read passes every safety check and proves nothing.</summary>
internal sealed class NoProgress : IChecker
{
    public string Name => "no-progress";

    public IEnumerable<Anomaly> Check(History history)
    {
        IEnumerable<Operation> writes = history.Operations.OfKind(Outages.IsWrite);
        if (!writes.Any())
        {
            // Assignments and empty polls can succeed without a cluster.
            if (!history.CompletionsOf(kind => kind is
                { Type: OperationType.Ok, Function: not (Functions.Assign or Functions.Subscribe or Functions.Poll) })
                .Any())
            {
                yield return new(Name, "the run attempted no write", [.. history.Completions.TakeLast(3)]);
            }
        }
        else if (!writes.Any(write => write.Type == OperationType.Ok))
        {
            yield return new(Name, "no write succeeded", [.. writes.TakeLast(3)]);
        }
        else if (!HasRead(history))
        {
            yield return new(Name, "nothing was read", [.. writes.TakeLast(3)]);
        }
    }

    private static bool HasRead(History history) =>
        history.Logs.Values.Any(log => log.Entries.Any(entry => entry.HasWitness))
        || history.Operations.Kinds.Any(kind => kind is { Type: OperationType.Ok, Function: Functions.Read });
}
