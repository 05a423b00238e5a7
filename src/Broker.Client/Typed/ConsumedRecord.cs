using System.Diagnostics.CodeAnalysis;
using Broker.Model;

namespace Broker.Client;

/// <summary>A deserialized record and its position.</summary>
public readonly record struct ConsumedRecord<TKey, TValue>
{
    public TopicPartition Partition { get; init; }

    public Offset Offset { get; init; }

    public DateTimeOffset Timestamp { get; init; }

    /// <summary>The type's default, such as null, unless <see cref="HasKey"/>.</summary>
    public TKey Key { get; init; }

    /// <summary>The type's default, such as null, if <see cref="IsTombstone"/>.</summary>
    [MaybeNull]
    public TValue Value { get; init; }

    public bool HasKey { get; init; }

    /// <summary>Whether the record has no value, which deletes its key in a compacted topic.</summary>
    [MemberNotNullWhen(false, nameof(Value))]
    public bool IsTombstone { get; init; }

    /// <summary>In the order they were sent. Names may repeat.</summary>
    public IReadOnlyList<KeyValuePair<string, byte[]?>> Headers { get => field ?? []; init; }
}
