using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>A partition was created, nobody asked to have it deleted, and it is not there.</summary>
internal sealed class LostTopic : IChecker
{
    public string Name => "lost-topic";

    public IEnumerable<Anomaly> Check(History history)
    {
        ILookup<int, long> deletions = history.Operations
            .OfKind(kind => kind is { Function: Functions.Delete, Type: OperationType.Invoke })
            .SelectMany(operation => TopicLooks.KeysOf(operation).Select(key => (Key: key, operation.Index)))
            .ToLookup(each => each.Key, each => each.Index);
        return
            from found in TopicLooks.Of(history)
            from made in history.CompletionsOf(kind => kind.Function is Functions.Create or Functions.Extend)
            where made.Type == OperationType.Ok && made.Index < found.Begun.Index
            from key in TopicLooks.KeysOf(made)
            where !found.Seen.Contains(key) && !deletions[key].Any(deletion => deletion < found.Look.Index)
            select new Anomaly(
                Name, $"key {key}: its partition was created but does not exist", [made, found.Look]);
    }
}
