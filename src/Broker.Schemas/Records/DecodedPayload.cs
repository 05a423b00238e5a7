namespace Broker.Schemas.Records;

/// <summary>A key or value as JSON, or the reason why it cannot be decoded.</summary>
/// <param name="Json">Compact UTF-8; null if there is an <paramref name="Error"/>.</param>
internal sealed record DecodedPayload(byte[]? Json, string? Error = null)
{
    public int? SchemaId { get; init; }

    /// <summary>The full name of the Protobuf message.</summary>
    public string? Message { get; init; }

    /// <summary>The stored bytes, if they were requested or encoding the JSON would not restore them.</summary>
    public byte[]? Original { get; init; }
}
