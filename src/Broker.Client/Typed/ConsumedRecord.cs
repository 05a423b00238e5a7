using System.Diagnostics.CodeAnalysis;
using Broker.Model;

namespace Broker.Client;

/// <summary>A deserialized record and its position.</summary>
public readonly record struct ConsumedRecord<TKey, TValue>
{
    public TopicPartition Partition { get; init; }

    public Offset Offset { get; init; }

    public DateTimeOffset Timestamp { get; init; }

    /// <summary>The key. Unless <see cref="HasKey"/> is true, it is the type's default, such as null.</summary>
    public TKey Key { get; init; }

    /// <summary>The value. If <see cref="IsTombstone"/> is true, it is the type's default, such as null.</summary>
    [MaybeNull]
    public TValue Value { get; init; }

    /// <summary>Whether the record has a key.</summary>
    public bool HasKey { get; init; }

    /// <summary>Whether the record has no value, which deletes its key in a compacted topic.</summary>
    [MemberNotNullWhen(false, nameof(Value))]
    public bool IsTombstone { get; init; }

    /// <summary>The headers, in the order they were sent. Names may repeat.</summary>
    public IReadOnlyList<KeyValuePair<string, byte[]?>> Headers { get => field ?? []; init; }
}
