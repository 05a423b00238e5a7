using Broker.Model;
using Broker.Protocol.Records;

namespace Broker.Server.Routing;

/// <summary>A record that was read or received. It owns its bytes.</summary>
/// <param name="Timestamp">Unix milliseconds.</param>
internal sealed record IncomingRecord(int Partition, long Offset, long Timestamp)
{
    public ReadOnlyMemory<byte>? Key { get; init; }

    public ReadOnlyMemory<byte>? Value { get; init; }

    public int HeaderCount { get; init; }

    public ReadOnlyMemory<byte> HeaderBytes { get; init; }

    /// <summary>If set, it has the content instead. See <see cref="FetchOptions.AllowsLargeRecords"/>.</summary>
    public LargeRecord? Large { get; init; }

    // Not public: the generated ToString prints public properties, and cannot box a ref struct.
    internal RecordHeaderEnumerator Headers => HeadersOnly.Headers;

    internal RecordView HeadersOnly => new() { HeaderBytes = HeaderBytes.Span, HeaderCount = HeaderCount };

    /// <summary>1 when it is first received. A browse reports the failed deliveries so far, and a read 0.</summary>
    public int DeliveryCount { get; init; }

    /// <summary>Set only by a receive.</summary>
    public Receipt Receipt { get; init; }

    /// <summary>Its approximate size in memory, which is what <see cref="FetchOptions.MaxBytes"/> limits.</summary>
    public long Size =>
        Large?.Length ?? (((HeaderCount + 1L) * 96) + HeaderBytes.Length + (Key?.Length ?? 0) + (Value?.Length ?? 0));

    /// <summary>Copies a record that belongs to no partition.</summary>
    public static IncomingRecord Of(in RecordView view, long offset) => new(0, offset, -1)
    {
        Key = view.HasKey ? view.Key.ToArray() : default(ReadOnlyMemory<byte>?),
        Value = view.Value.ToArray(),
        HeaderCount = view.HeaderCount,
        HeaderBytes = view.HeaderBytes.ToArray(),
    };
}

/// <summary>Identifies a locked record, on any broker.</summary>
/// <param name="Holder">The session that received it.</param>
/// <param name="Owner">See <see cref="Destination.Owner"/>.</param>
internal readonly record struct Receipt(TopicId Topic, int Partition, long Offset, Guid Holder, BrokerId? Owner = null)
{
    /// <summary>The worker's error. If the settlement makes the record a dead letter, that carries the text.</summary>
    public string? Error { get; init; }
}

/// <summary>The outcome that a consumer chooses for a received record.</summary>
internal enum Settlement
{
    Accept = 1,

    /// <summary>Counts the delivery. The record returns after the backoff, or is dead-lettered at the limit.</summary>
    Release = 2,

    /// <summary>Makes it a dead letter, or discards it if the group has no dead-letter topic.</summary>
    Reject = 3,

    /// <summary>Extends a timed lock.</summary>
    Renew = 4,

    /// <summary>Makes it available at once, and does not count the delivery.</summary>
    Return = 5,

    /// <summary>Like <see cref="Return"/>, but marks it as a possible repeat: the consumer was cut off.</summary>
    Interrupt = 100,
}
