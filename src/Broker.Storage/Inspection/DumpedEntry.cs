using System.Text.Json.Serialization;

namespace Broker.Storage.Inspection;

/// <summary>One entry, as <c>broker log dump</c> shows it.</summary>
internal sealed record DumpedEntry
{
    public required long Index { get; init; }

    public required int Term { get; init; }

    public required string Kind { get; init; }

    public required long Offset { get; init; }

    /// <summary>How many offsets it takes.</summary>
    public required int Span { get; init; }

    public required long MaxTimestamp { get; init; }

    /// <summary>The length of the whole frame.</summary>
    public required int Bytes { get; init; }

    /// <summary>The leader's flushed index when it created the entry.</summary>
    public required long WriterFlushed { get; init; }

    public required string File { get; init; }

    public required long Position { get; init; }

    /// <summary>A summary of a remote manifest; null for other kinds.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Detail { get; init; }
}
