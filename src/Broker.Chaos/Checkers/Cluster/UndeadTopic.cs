using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>A partition was deleted, and is there again.</summary>
internal sealed class UndeadTopic : IChecker
{
    public string Name => "undead-topic";

    public IEnumerable<Anomaly> Check(History history) =>
        from found in TopicLooks.Of(history)
        from deleted in history.CompletionsOf(kind => kind is { Function: Functions.Delete, Type: OperationType.Ok })
        where deleted.Index < found.Begun.Index
        from key in TopicLooks.KeysOf(deleted)
        where found.Seen.Contains(key)
        select new Anomaly(Name, $"key {key}: its partition was deleted but still exists", [deleted, found.Look]);
}
