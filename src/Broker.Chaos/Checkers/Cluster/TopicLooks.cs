using System.Collections.Immutable;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>What clients were told of the partitions that there are.</summary>
internal static class TopicLooks
{
    /// <summary>Every look at all of them, and the operation with which it began.</summary>
    public static IEnumerable<(Operation Begun, Operation Look, ImmutableArray<int> Seen)> Of(History history) =>
        from look in history.CompletionsOf(kind => kind is { Function: Functions.List, Type: OperationType.Ok })
        select (history.Pairs.PartnerOf(look)!, look, KeysOf(look));

    public static ImmutableArray<int> KeysOf(Operation operation) => ((Keys)operation.Value).All;
}
