using System.Collections.Immutable;
using Broker.Chaos.Clients;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Workloads;

/// <summary>What clients read, as a history has it.</summary>
internal static class Records
{
    public static Poll ToPoll(IReadOnlyList<ReadRecord> read, KeyTable keys) =>
        new(read.GroupBy(record => keys.KeyOf(record.Partition)).ToImmutableSortedDictionary(
            records => records.Key,
            records => records.Select(record => new PlacedValue(record.Offset, record.Value)).ToImmutableArray()));
}
