using Broker.Client;
using Broker.Schemas.Records;

namespace Broker.Cli.Input;

/// <summary>A parsed record. A key or value that has a schema is still JSON.</summary>
internal sealed record InputRecord(ProducerRecord Record, InputSchema? Key = null, InputSchema? Value = null)
{
    /// <summary>The topic that JSON input names, which is not the destination.</summary>
    public string? SourceTopic { get; init; }
}

/// <param name="Original">The bytes from which the JSON was decoded.</param>
internal sealed record InputSchema(SchemaChoice Choice, byte[]? Original = null);
